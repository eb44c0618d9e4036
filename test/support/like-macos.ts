// A stand-in for macOS on Linux: only programs that it has, which refuse long options and /proc, and a Node.js that has neither.
import { readFileSync } from 'node:fs';

const PROGRAMS =
  'awk cat chmod curl cut date dirname echo env grep head mkdir mv ping ps readlink rm sed seq sh sleep ssh ssh-keygen tr true wc';

/** Shell: creates the stand-in in a folder. @param node path of Node.js there */
export function likeMacOsScript(folder: string, node: string): string {
  return `mkdir -p ${folder}
cat > ${folder}/preload.mjs <<'END'
${readFileSync(new URL('like-macos.mjs', import.meta.url), 'utf8')}END
ln -sf ${node} ${folder}/node
printf '#!/bin/sh\\necho Darwin\\n' > ${folder}/uname
for name in ${PROGRAMS}; do
  real=$(command -v /usr/bin/$name /bin/$name | head -n 1)
  [ -z "$real" ] || cat > ${folder}/$name <<END
#!/bin/sh
case $name in curl | ssh) ;; *) for word; do
  case \\$word in --[a-z]*) [ $name = sh ] && continue ;; */proc/* | *%N*) ;; *) continue ;; esac
  echo "$name \\$*" >> ${folder}/refused
  exit 64
done ;; esac
exec $real "\\$@"
END
done
: > ${folder}/refused
chmod a+rwx ${folder}/*`;
}

/** @param esbuild path of its program for Linux, which it would not look for */
export function likeMacOsVariables(folder: string, esbuild: string): Readonly<Record<string, string>> {
  return { PATH: folder, NODE_OPTIONS: `--import ${folder}/preload.mjs`, ESBUILD_BINARY_PATH: esbuild };
}

/** Below node_modules. */
export const ESBUILD_FOR_LINUX = '@esbuild/linux-x64/bin/esbuild';
