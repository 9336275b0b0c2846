# Usage: enter-root.sh ROOT SHARED COMMAND..., in a private mount namespace.
# Mounts what a container runtime provides, and SHARED at /mnt unless it is empty.
set -eu
umask 022
root=$1
shared=$2
shift 2

mount -t proc proc "$root/proc"
mount -t tmpfs -o size=64m shm "$root/dev/shm"
for device in null zero random urandom; do
  mount --bind "/dev/$device" "$root/dev/$device"
done
for file in /etc/hosts /etc/resolv.conf; do
  touch "$root$file"
  mount --bind -o ro "$file" "$root$file"
done
if [ -n "$shared" ]; then
  mount --bind "$shared" "$root/mnt"
fi
exec chroot "$root" "$@"
