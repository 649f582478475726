// One piece of advice as data. Advisers decide which actions apply and build their commands; the language files only word them.
import type { ActionWords } from "../messages/en/actions.ts";

export type ActionCode = keyof ActionWords;

/** The parameters of the message for the suggested action with code `C`. */
export type ActionParams<C extends ActionCode> = ActionWords[C] extends (params: infer P) => string
  ? P
  : never;

/** The machine on which the operator runs a command. */
export type RunOn =
  | { readonly place: "here" | "each-node" | "control-plane-node" }
  | { readonly place: "node"; readonly node: string };

export interface Action {
  readonly code: ActionCode;
  readonly params: object;
  /** One shell command. Words in capitals, such as FILE, are for the operator to fill in. */
  readonly command?: string;
  readonly runOn: RunOn;
  /** Set if the command renews certificates, so that the advice can be replaced where the planner would refuse it. */
  readonly isRenewal?: true;
}

type Given<C extends ActionCode> = [ActionParams<C>] extends [never] ? [] : [params: ActionParams<C>];

/** Returns a suggested action that has only text and no command. */
export function note<C extends ActionCode>(code: C, ...[params]: Given<C>): Action {
  return { code, params: params ?? {}, runOn: { place: "here" } };
}

/** Returns a suggested action whose command the operator runs on this machine. */
export function run<C extends ActionCode>(code: C, command: string, ...given: Given<C>): Action {
  return { ...note(code, ...given), command };
}

/** Returns an action whose command works on the files or services of the node that has the problem. See {@link locate}. */
export function shell<C extends ActionCode>(code: C, command: string, ...given: Given<C>): Action {
  return onNode("", run(code, command, ...given));
}

/** Returns an action whose command renews certificates. */
export function renew<C extends ActionCode>(code: C, command: string, ...given: Given<C>): Action {
  return { ...run(code, command, ...given), isRenewal: true };
}

export function onNode(node: string, action: Action): Action {
  return { ...action, runOn: { place: "node", node } };
}

export function onControlPlane(action: Action): Action {
  return { ...action, runOn: { place: "control-plane-node" } };
}

/** Checks whether an action was created by {@link shell} and {@link locate} has not yet set the machine on which to run it. */
export function needsNode({ runOn }: Action): boolean {
  return runOn.place === "node" && runOn.node === "";
}

/** Sets the machine on which the actions created by {@link shell} are run. */
export function locate(actions: readonly Action[], runOn: RunOn): readonly Action[] {
  return actions.map((action) => (needsNode(action) ? { ...action, runOn } : action));
}

/** Returns where to run the commands for a node: on this machine if `node` is null or empty, otherwise on that node. */
export function runOnNode(node: string | null): RunOn {
  return node === null || node === "" ? { place: "here" } : { place: "node", node };
}

/** Returns the actions if the condition holds, otherwise none. */
export function when(condition: boolean | undefined, ...actions: readonly Action[]): readonly Action[] {
  return condition === true ? actions : [];
}

const followUps: ReadonlySet<ActionCode> = new Set([
  "check-again",
  "plan-again",
  "renew-after-close",
  "renew-all-nodes",
  "renew-with-all-nodes",
  "then-recreate",
  "then-renew-files",
  "then-roll-back",
]);

/** Checks whether a suggested action can succeed only after the preceding action has been performed. */
export function isFollowUp({ code }: Action): boolean {
  return followUps.has(code);
}

/** Removes duplicate actions and keeps the order. */
export function distinctActions(actions: readonly Action[]): readonly Action[] {
  return [...new Map(actions.map((action) => [JSON.stringify(action), action])).values()];
}
