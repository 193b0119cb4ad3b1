# Runs a command as an I/O flusher (prctl(2), PR_SET_IO_FLUSHER): the kernel never makes it, or its children, wait for writeback
# when they need memory. Neither systemd nor Node can make this call, and every Debian has perl-base.
#   perl io-flusher.pl COMMAND...
use strict;
use Config;

my %prctl = (x86_64 => 157, aarch64 => 167);
my $call = $prctl{ $Config{archname} =~ s/-.*//r };
# A container may lack CAP_SYS_RESOURCE. The limit of src/host/dirty-limit.ts is all that it has then.
$call && syscall($call, 57, 1, 0, 0, 0) == 0 or warn "cannot become an I/O flusher: $!\n";
exec { $ARGV[0] } @ARGV or die "cannot run $ARGV[0]: $!\n";
