# PID 1 of the emulated board: starts the part as its unit does, and writes to a volume while memory is short.
# /board/settings has NOW, VOLUME, RUN and PART.
. /board/settings
export PATH=/usr/bin:/usr/sbin MALLOC_ARENA_MAX=2
alias grep='busybox grep' sed='busybox sed'
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 cgroup /sys/fs/cgroup
mkdir -p "$RUN" /ballast
mount -t tmpfs run "$RUN"
mount -t tmpfs -o size=1g ballast /ballast
date -s "@$NOW" >/dev/null
echo '10.0.2.2 localhost' >/etc/hosts
busybox ifconfig lo up
busybox ifconfig eth0 10.0.2.15
groups=/sys/fs/cgroup
echo +memory >$groups/cgroup.subtree_control
mkdir $groups/part $groups/pod
echo 64M >$groups/part/memory.low
echo "board: $(uname -srm), $(grep MemTotal /proc/meminfo)"
sh -c "echo 0 >$groups/part/cgroup.procs; exec choom -n -1000 -- perl /board/io-flusher.pl node $PART" &
part=$!

ask='use IO::Socket::UNIX; $part = IO::Socket::UNIX->new(Peer => $ARGV[0]) or exit 1;
  print $part qq({"op":"mount","volume":"$ARGV[1]","uid":"pod"}\n); <$part> =~ /"result":"(.*)"/ or exit 1; print $1'
until folder=$(perl -e "$ask" "$RUN/socket" "$VOLUME"); do sleep 5; done
# PF_MEMALLOC_NOIO and PF_LOCAL_THROTTLE.
for pid in $(cat $groups/part/cgroup.procs); do
  [ $(($(cut -d ' ' -f 9 "/proc/$pid/stat") & 0x180000)) != $((0x180000)) ] || echo "board: $(cat "/proc/$pid/comm") is an I/O flusher"
done

write() {
  sh -c "echo 0 >$groups/$2/cgroup.procs; exec dd if=/dev/zero of=$folder/fill bs=1M count=$3 conv=fsync status=none"
  echo "board: $1: $3 MiB written with exit $?; $(grep -E '^(pgscan_direct|oom_kill) ' /proc/vmstat | tr '\n' ' ')"
  rm "$folder/fill"
}

echo 32M >$groups/pod/memory.max
write 'a pod at its limit' pod 96
echo max >$groups/pod/memory.max

echo $(($(cat $groups/part/memory.current) + 24000000)) >$groups/part/memory.high
write 'writer and daemons in one full group' part 96
echo max >$groups/part/memory.high

available() { sed -n 's/^MemAvailable: *\([0-9]*\).*/\1/p' /proc/meminfo; }
fallocate -l $(($(available) - 60000))K /ballast/file
echo "board: $(available) kB are available"
write 'the whole board short of memory' pod 96
sh -c "echo 0 >$groups/pod/cgroup.procs; exec choom -n 1000 -- perl -e 'while (1) { push @all, q(x) x 2e6; select undef, undef, undef, 0.2 }'" &
hog=$!
write 'a pod that takes all that is left' pod 64
wait $hog
write 'after the OOM killer' pod 8
kill -0 $part && echo 'board: the part has outlived it all'
busybox poweroff -f
