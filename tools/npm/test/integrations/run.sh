#!/usr/bin/env bash
# Installs the npm tarballs alongside Cloudflare's tools (about 1 GB) and runs the example under
# each tool.
#
# usage: run.sh BINARY [DIR]      pass DIR to reuse the installation across runs
set -euo pipefail
here=$(realpath "$(dirname "$0")")
tmp_dir=$(mktemp -d)
trap 'rm -rf "$tmp_dir"' EXIT
work_dir=${2:-$tmp_dir/project}
"$here/../../scripts/pack.js" "$tmp_dir" "$1"
mkdir -p "$work_dir"
cd "$work_dir"

tools=(wrangler@4.178.0 vitest@5.1.2 @cloudflare/vitest-plugin@1.11.3 @cloudflare/vite-plugin@2.2.3)

unset EDGELAG_BINARY EDGELAG_URL
export CI=1 NO_COLOR=1 WRANGLER_SEND_METRICS=false
echo '{ "type": "module", "private": true }' >package.json
rm -rf node_modules/{,@}edgelag node_modules/.vite package-lock.json vite{,st}.config.js
npm install -D --prefer-offline --no-audit --no-fund \
  "$tmp_dir"/*.tgz "${tools[@]}" vite@8.4.6 typescript@7.1.2

example=$here/../../examples/preferences
cp "$example"/{worker.js,wrangler.toml,preferences.test.js} "$here"/*.[jt]s "$here/../calls.js" .

# Runs Vitest with longer timeouts. Explaining a stale read can exceed the defaults under load.
vitest() {
  npx vitest run --testTimeout 300000 --hookTimeout 300000 "$@"
}

echo "Vitest in Node.js"
for kind in forks threads; do
  vitest --pool "$kind" preferences.test.js lifetime.test.js
done

echo "Vitest in workerd"
cp "$example/vitest.config.js" .
vitest preferences.test.js lifetime.test.js bindings.test.js

echo "Types"
npx wrangler types >/dev/null
npx tsc --noEmit --strict --skipLibCheck --module nodenext --lib esnext \
  worker-configuration.d.ts types.ts

echo "wrangler dev, Vite, getPlatformProxy"
cat >vite.config.js <<'CONFIG'
import { cloudflare } from "@cloudflare/vite-plugin";
export default { plugins: [cloudflare({ inspectorPort: false })] };
CONFIG
node --test dev-servers.js
