/** The secret from which the key of the learning file (learning-file.ts) is derived. It is never written to a hunt's results. */
import { randomBytes } from 'node:crypto'
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError } from '../../../base/errors.js'
import { stateDir } from '../../../base/machine/user-directories.js'

export const keyVariable = 'TROUPE_HUNT_KEY'
const keyLengthMin = 32

/** The key that several machines share, if it is set. CI gives a fork's job an empty value for a secret. Throws 'InvalidOption'. */
export function sharedKey(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const key = env[keyVariable]
  if (!key) return undefined
  if (key.length >= keyLengthMin) return key
  const problem = `it needs at least ${keyLengthMin} characters. Make one with: openssl rand -hex 32`
  throw new CodedError('InvalidOption', `Cannot use ${keyVariable}: ${problem}`)
}

/**
 * Returns this user's key for one project, and keeps its random part in `stateFolder`. An operator finds its credentials from its working
 * directory, so a hunt in another directory, such as another job's checkout on the same runner, does not get these runs.
 */
export async function localKey(stateFolder = stateDir(), workingDirectory = process.cwd()): Promise<string> {
  const file = join(stateFolder, 'hunt.key')
  const random = await readFile(file, 'utf8').catch(() => createKeyFile(stateFolder, file))
  if (random.length < keyLengthMin) throw new Error(`the key in "${file}" is damaged. Delete that file`)
  return JSON.stringify([random, workingDirectory])
}

/** Hunts can start together. A link appears with its whole content, and only for the first of them. */
async function createKeyFile(folder: string, file: string): Promise<string> {
  const draft = `${file}.${randomBytes(6).toString('hex')}`
  await mkdir(folder, { recursive: true, mode: 0o700 })
  try {
    await writeFile(draft, randomBytes(32).toString('hex'), { mode: 0o600, flush: true })
    await link(draft, file)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  } finally {
    await rm(draft, { force: true })
  }
  return readFile(file, 'utf8')
}
