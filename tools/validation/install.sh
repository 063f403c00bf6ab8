#!/bin/sh
# Installs Debian packages for validate.py without starting their services.
#
#     tools/validation/install.sh redis-server nginx-light
#     tools/validation/install.sh libcaffeine-java default-jdk-headless
#
# Debian doesn't package MongoDB. See README.md for where to get it.
set -eu

policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ]; then
  trap 'rm -f "$policy"' EXIT
  printf '#!/bin/sh\nexit 101\n' >"$policy"
  chmod +x "$policy"
fi
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
