/** Writes the folder that `troupe kind` prints. */
import { fileURLToPath } from 'node:url'
import { Launchers } from '../machine/launchers.js'

const launchers = new Launchers('kind')
const main = fileURLToPath(new URL('../cli/kind/main.js', import.meta.url))

/** The path of a program on the PATH, other than the scripts of this folder. */
export const findProgram = (name: string): Promise<string | undefined> => launchers.findProgram(name)

/** Returns the folder. Throws 'FileUnusable'. */
export async function writeKindLaunchers(): Promise<string> {
  const scripts: Record<string, string> = { kind: launchers.script(process.execPath, main, 'kind') }
  const directory = launchers.directoryFor(scripts)
  await launchers.write(directory, scripts, 'delete that file')
  return directory
}
