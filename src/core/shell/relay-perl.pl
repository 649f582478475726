# The node's end of the relay, for Perl 5.14 and later, with only the modules of Debian's perl-base.
# drivers/ssh/relay-session.ts describes the protocol. Keep it equivalent to relay-python.py.

# Perennial: carries connections through this SSH session, and exits with it.
use strict;
use Errno;
use Fcntl;
use Socket qw(:DEFAULT getaddrinfo IPPROTO_TCP TCP_NODELAY);

my %streams;
$SIG{PIPE} = "IGNORE";
binmode $_ for *STDIN, *STDOUT;

sub output {
  my ($data) = @_;
  while (length $data) {
    vec(my $stdout = "", 1, 1) = 1;
    select undef, $stdout, undef, undef;
    substr $data, 0, syswrite(STDOUT, $data) // exit(1), "";
  }
}

sub reply { output(pack "a N N/a*", $_[0], $_[1], $_[2] // "") }

sub finish {
  my ($number, $error) = @_;
  delete $streams{$number};
  reply("C", $number, $error);
}

sub error_name { (sort grep { $!{$_} } keys %!)[0] }

sub resolve {
  my ($port, $name) = split / /, $_[0], 2;
  return { family => AF_UNIX, addr => pack_sockaddr_un($name) } if $port eq "unix";
  my (undef, @found) = getaddrinfo($name, $port, { socktype => SOCK_STREAM });
  return @found;
}

sub connect_next {
  my ($number, $error) = @_;
  my $stream = $streams{$number};
  while (my $address = shift @{ $stream->{addresses} }) {
    if (socket my $sock, $address->{family}, SOCK_STREAM, 0) {
      $stream->{sock} = $sock;
      binmode $sock;
      fcntl $sock, F_SETFL, O_NONBLOCK;
      setsockopt $sock, IPPROTO_TCP, TCP_NODELAY, 1 if $address->{family} != AF_UNIX;
      return if connect($sock, $address->{addr}) || $!{EINPROGRESS};
    }
    $error = error_name();
  }
  finish($number, $error);
}

sub handle {
  my ($kind, $number, $body) = @_;
  if ($kind eq "O") {
    $streams{$number} = { addresses => [resolve($body)], unsent => "", connecting => 1 };
    return connect_next($number, "ENOTFOUND");
  }
  my $stream = $streams{$number} or return;
  if ($kind eq "D") { $stream->{unsent} .= $body }
  elsif ($kind eq "C") { @$stream{qw(closing paused)} = (1, 0) }
  else { $stream->{paused} = $kind eq "P" }
}

sub on_writable {
  my ($number, $stream) = @_;
  if ($stream->{connecting}) {
    $! = unpack "i", getsockopt($stream->{sock}, SOL_SOCKET, SO_ERROR);
    return connect_next($number, error_name()) if $! != 0;
    $stream->{connecting} = 0;
    return reply("O", $number);
  }
  my $count = syswrite $stream->{sock}, $stream->{unsent};
  if (defined $count) { substr $stream->{unsent}, 0, $count, "" }
  # Keep reading: the server may have sent a TLS alert before it closed.
  elsif (!$!{EAGAIN}) { $stream->{unsent} = "" }
}

sub on_readable {
  my ($number, $stream) = @_;
  my $count = sysread $stream->{sock}, my $data, 65536;
  if ($count) { reply("D", $number, $data) }
  elsif (defined $count || !$!{EAGAIN}) { finish($number) }
}

output("$ARGV[0]\n");
my $received = "";
while (1) {
  my ($readable, $writable) = ("", "");
  vec($readable, 0, 1) = 1;
  for (values %streams) {
    vec($readable, fileno $_->{sock}, 1) = 1 if !$_->{connecting} && !$_->{paused};
    vec($writable, fileno $_->{sock}, 1) = 1 if $_->{connecting} || length $_->{unsent};
  }
  select($readable, $writable, undef, undef) > 0 or $!{EINTR} ? next : die "select: $!\n";
  for my $number (keys %streams) {
    my $stream = $streams{$number};
    my $descriptor = fileno $stream->{sock};
    on_writable($number, $stream) if vec $writable, $descriptor, 1;
    on_readable($number, $stream) if vec $readable, $descriptor, 1;
  }
  last if vec($readable, 0, 1) && !sysread STDIN, $received, 65536, length $received;
  while (length($received) >= 9) {
    my ($kind, $number, $length) = unpack "a N N", $received;
    last if length($received) < 9 + $length;
    handle($kind, $number, substr $received, 9, $length);
    substr $received, 0, 9 + $length, "";
  }
  finish($_) for grep { $streams{$_}{closing} && !length $streams{$_}{unsent} } keys %streams;
}
