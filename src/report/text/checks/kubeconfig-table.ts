// Renders the table of `check` that shows whether each kubeconfig works, and as which user.
import { isInHome } from "../../../core/model/pki/kubeconfig-file.ts";
import { safeText } from "../../escape.ts";
import { formatTable } from "../table.ts";
import type { TableContext } from "./check-tables.ts";

/**
 * The other tables already list the cluster's own kubeconfigs and their copies, so only the wide output includes all of those.
 * A user's copy is included unless it works or has expired, because its dates would suggest that it works.
 */
export function kubeconfigTable({ result, messages, wide, paint }: TableContext): string {
  const { kubeconfigs = [], nodes } = result;
  const rows = kubeconfigs.filter(
    ({ isManaged, path, verdict, finding }) =>
      wide || !isManaged || (isInHome(path) && verdict !== "works" && !finding?.endsWith("-expired")),
  );
  if (rows.length === 0) return "";
  const { headings, verdicts } = messages.check;
  const cells = rows.map(({ node, path, entry, user, verdict }) => {
    const hasOthers = kubeconfigs.some(
      (one) => one.node === node && one.path === path && one.entry !== entry,
    );
    return [hasOthers ? `${path}#${entry ?? ""}` : path, user ?? "-", verdicts[verdict], node].map((cell) =>
      safeText(cell),
    );
  });
  const header = [headings.kubeconfig, headings.user, headings.verdict, headings.node];
  return formatTable(
    [header, ...cells].map((row) => (nodes.length > 1 ? row : row.slice(0, -1))),
    { paint: (line, index) => (index === 0 ? paint("bold", line) : line) },
  );
}
