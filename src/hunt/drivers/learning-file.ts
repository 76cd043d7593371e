/**
 * The learning file, in which a hunt saves its runs without faults for reuse. Those runs hold Secrets, copies of their values, and the
 * output of commands. Masking them would change what later runs are compared with, so the file is encrypted instead. The key is derived
 * from the hunt's inputs, and from the environment variables whose values occur in the data.
 *
 * The file has a line with a JSON header, and then the nonce, the authentication tag and the encrypted data.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { deserialize, serialize } from 'node:v8'
import { gunzipSync, gzipSync } from 'node:zlib'
import { CodedError, messageOf } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import { troupeVersion } from '../../base/version.js'
import { differingInputs } from '../../checks/search/shard.js'
import { replaceFile } from '../../machine/replace-file.js'
import type { Learning } from '../search/learning.js'
import type { Identity } from './input-digests.js'

const bytesMax = 256 * 2 ** 20
/** Environment variables with shorter values are not part of the key, because such values occur in the data by coincidence. */
const variableLengthMin = 8
/** These variables are not part of the key: they are not secret, and differ between machines. A Lease, for example, has the host's name. */
const publicVariables = /^(HOST|HOSTNAME|HOME|USER|LOGNAME|PWD|OLDPWD|TMPDIR|SHELL|_)$/
const algorithm = 'aes-256-gcm'
const [nonceBytes, tagBytes] = [12, 16]

type Environment = Readonly<Record<string, string | undefined>>

const keyOf = ({ secret }: Identity, variables: readonly string[], env: Environment): Buffer =>
  createHash('sha256')
    .update(JSON.stringify([secret, troupeVersion, variables.map((name) => env[name])]))
    .digest()

/** Whether the data has the value: as text, or in base64 at any of its three alignments. */
function holds(data: Buffer, value: string): boolean {
  const bytes = Buffer.from(value)
  const encoded = [0, 1, 2].map((skip) => bytes.subarray(skip, bytes.length - ((bytes.length - skip) % 3)).toString('base64'))
  return [value, ...encoded].some((text) => data.includes(text)) || data.includes(value, 0, 'utf16le')
}

/** Throws 'FileUnusable'. */
export async function writeLearning(path: string, learning: Learning, identity: Identity, env: Environment = process.env): Promise<void> {
  try {
    // Unlike JSON, this keeps Maps, and an object that two lists share stays one object.
    const data = serialize(learning)
    if (data.length > bytesMax) throw new Error(`the runs take more than ${bytesMax / 2 ** 20} MiB`)
    const variables = Object.entries(env).flatMap(([name, value = '']) =>
      value.length >= variableLengthMin && !publicVariables.test(name) && holds(data, value) ? name : [],
    )
    const nonce = randomBytes(nonceBytes)
    const cipher = createCipheriv(algorithm, keyOf(identity, variables, env), nonce)
    const body = Buffer.concat([cipher.update(gzipSync(data)), cipher.final()])
    const header = JSON.stringify({ troupeHuntLearning: 1, troupeVersion, digests: identity.digests, variables })
    async function* content(): AsyncGenerator<Uint8Array> {
      yield Buffer.concat([Buffer.from(`${header}\n`), nonce, cipher.getAuthTag(), body])
    }
    await replaceFile(path, content())
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot write "${path}": ${messageOf(error)}`)
  }
}

/** Returns the saved runs, a string that says why the file cannot be used, or undefined if there is no such file. */
export async function readLearning(
  path: string,
  identity: Identity,
  env: Environment = process.env,
): Promise<Learning | string | undefined> {
  try {
    const found = await stat(path)
    if (!found.isFile() || found.size > bytesMax) return foreign
    return decode(await readFile(path), identity, env)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? undefined : `it cannot be read (${messageOf(error)})`
  }
}

const foreign = 'it is damaged, or no hunt wrote it'

function headerOf(line: Buffer): Record<string, unknown> {
  try {
    return Object(JSON.parse(line.toString()))
  } catch {
    return {}
  }
}

function decode(file: Buffer, identity: Identity, env: Environment): Learning | string {
  const start = file.indexOf('\n') + 1
  const { troupeHuntLearning, troupeVersion: version, digests, variables } = headerOf(file.subarray(0, start))
  if (troupeHuntLearning !== 1 || !isRecord(digests) || !Array.isArray(variables)) return foreign
  if (version !== troupeVersion) return 'another version of Troupe wrote it'
  const changed = differingInputs([identity.digests, digests])
  if (changed.length > 0) return `these have changed: ${changed.join(', ')}`
  let packed: Buffer
  try {
    const decipher = createDecipheriv(algorithm, keyOf(identity, variables, env), file.subarray(start, start + nonceBytes), {
      authTagLength: tagBytes,
    })
    decipher.setAuthTag(file.subarray(start + nonceBytes, start + nonceBytes + tagBytes))
    packed = Buffer.concat([decipher.update(file.subarray(start + nonceBytes + tagBytes)), decipher.final()])
  } catch {
    return variables.length > 0 ? `it is damaged, or one of these environment variables has changed: ${variables.join(', ')}` : foreign
  }
  return deserialize(gunzipSync(packed, { maxOutputLength: bytesMax }))
}
