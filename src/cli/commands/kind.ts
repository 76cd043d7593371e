/** `troupe kind`: writes the `kind` program, and prints its folder. */
import { CodedError } from '../../base/errors.js'
import { exitCodes } from '../exit-codes.js'
import { writeKindLaunchers } from '../kind/launchers.js'

export async function kind(): Promise<number> {
  if (process.platform === 'win32')
    throw new CodedError('InvalidOption', 'Cannot write the kind program on Windows: it is a shell script. Use WSL 2.')
  process.stdout.write(`${await writeKindLaunchers()}\n`)
  return exitCodes.ok
}
