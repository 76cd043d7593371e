/** Writes the folder that `troupe kind` prints. */
import { fileURLToPath } from 'node:url'
import { posixShell } from '../base/shell.js'
import { Launchers } from '../machine/launchers.js'

const launchers = new Launchers('kind')
const main = fileURLToPath(new URL('../cli/kind/main.js', import.meta.url))

/** The path of a program on the PATH, other than the scripts of this folder. */
export const findProgram = (name: string): Promise<string | undefined> => launchers.findProgram(name)

/**
 * The script in front of a container engine. Its `case` patterns avoid starting Node.js for commands that cannot concern a node or kind's
 * network. The real engine is found at each run, and takes over the process with all its open files.
 */
function engineScript(engine: string): string {
  const run = (mode: string): string => `${[process.execPath, main, mode, engine].map(posixShell.quote).join(' ')} "$@"`
  return `${launchers.header}case "$1" in
  network | run | create | container | exec | cp | inspect | port | logs | update | rm | stop | kill | pause | unpause | start | restart)
    case " $* " in *-control-plane* | *-worker* | *' node-'* | *' kind '* | *'=kind '*)
      if ${run('claims')} </dev/null; then exec ${run('engine')}; fi
    esac
esac
set -f
IFS=:
for folder in $PATH; do
  [ -f "$folder/${engine}" ] && [ -x "$folder/${engine}" ] || continue
  { read -r line && [ "$line" = '#!/bin/sh' ] && read -r line; } 2>/dev/null <"$folder/${engine}"
  [ "$line" = ${posixShell.quote(launchers.header.split('\n')[1] ?? '')} ] || exec "$folder/${engine}" "$@"
  line=
done
echo '${engine}: not found' >&2
exit 127
`
}

/** Returns the folder. Throws 'FileUnusable'. */
export async function writeKindLaunchers(): Promise<string> {
  const scripts: Record<string, string> = { kind: launchers.script(process.execPath, main, 'kind') }
  // Scripts choose their engine by what is on the PATH, so one that is not installed gets no script.
  for (const engine of ['docker', 'podman', 'nerdctl']) if (await findProgram(engine)) scripts[engine] = engineScript(engine)
  const directory = launchers.directoryFor(scripts)
  await launchers.write(directory, scripts, 'delete that file')
  return directory
}
