# Usage: create-root.sh ROOT, in a private mount namespace.
# Reproduces node:24-bookworm-slim: Debian's required packages, apt, the user `node` and Node.js. That image purges what
# it downloads Node.js with, including ca-certificates (nodejs/docker-node, 24/bookworm-slim/Dockerfile).
set -eu
umask 022
root=$1

# This build brings certificates and libraries of its own. Under /opt, no other program finds them.
micromamba create --quiet --yes --always-copy --prefix "$root/opt/node" --relocate-prefix /opt/node \
  --channel conda-forge nodejs=24.16.0

mkdir -p "$root/etc/dpkg/dpkg.cfg.d"
cat >"$root/etc/dpkg/dpkg.cfg.d/slim" <<END
force-unsafe-io
path-exclude /usr/share/doc/*
path-exclude /usr/share/locale/*
path-exclude /usr/share/man/*
END
# With a keyring, the default mirror uses http. For https, debootstrap would add ca-certificates.
debootstrap --variant=minbase --force-check-gpg bookworm "$root"

cd "$root"
read -r _ mirror _ <etc/apt/sources.list
cat >>etc/apt/sources.list <<END
deb $mirror bookworm-updates main
deb $mirror-security bookworm-security main
END
echo 'Acquire::Languages "none";' >etc/apt/apt.conf.d/no-languages
# Packages must not start their services.
printf '#!/bin/sh\nexit 101\n' >usr/sbin/policy-rc.d
chmod +x usr/sbin/policy-rc.d
chroot . /usr/sbin/useradd --uid 1000 --user-group --shell /bin/bash --create-home node
ln -s /opt/node/bin/node /opt/node/bin/npm /opt/node/bin/npx usr/local/bin/
rm -rf opt/node/include usr/share/doc/* usr/share/locale/* usr/share/man/* var/cache/apt/* var/lib/apt/lists/*
