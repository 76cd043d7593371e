/** Writes the folder of scripts whose path `troupe kind` prints. On the PATH, they replace `kind` and wrap the container engines. */
import { fileURLToPath } from 'node:url'
import { Launchers } from '../../base/machine/launchers.js'
import { posixShell } from '../../base/shell.js'

const launchers = new Launchers('kind')
const main = fileURLToPath(new URL('./main.js', import.meta.url))

/** The path of a program on the PATH, other than the scripts of this folder. */
export const findProgram = (name: string): Promise<string | undefined> => launchers.findProgram(name)

/**
 * Returns the script that wraps a container engine such as docker. A command that concerns a Troupe node or kind's network goes to Troupe.
 * The `case` patterns avoid starting Node.js for commands that cannot concern either. Any other command goes to the real engine, which the
 * script looks up on the PATH each time and runs with `exec`, so that it inherits all open files.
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
  // Users' scripts choose their engine by what is on the PATH, so an engine that is not installed must not get a wrapper.
  for (const engine of ['docker', 'podman', 'nerdctl']) if (await findProgram(engine)) scripts[engine] = engineScript(engine)
  const directory = launchers.directoryFor(scripts)
  await launchers.write(directory, scripts, 'delete that file')
  return directory
}
