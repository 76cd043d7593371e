/**
 * The learning file, in which a hunt saves its runs without faults for reuse. Those runs hold Secrets, copies of their values, and the
 * output of commands. Masking them would change what later runs are compared with, so the file is encrypted instead. Users upload the
 * file with a hunt's results, and the inputs can be public, so the key comes from a secret that is kept elsewhere (learning-key.ts).
 *
 * The file has a line with a JSON header, and then the nonce, the authentication tag and the encrypted data.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { deserialize, serialize } from 'node:v8'
import { gunzipSync, gzipSync } from 'node:zlib'
import { CodedError, messageOf } from '../../../base/errors.js'
import { replaceFile } from '../../../base/machine/replace-file.js'
import { isRecord } from '../../../base/records.js'
import { troupeVersion } from '../../../base/version.js'
import { differingInputs } from '../../../faults/verdicts/search/shard.js'
import type { Learning } from '../search/learning.js'
import type { InputDigests } from '../types.js'
import { keyVariable } from './learning-key.js'

const bytesMax = 256 * 2 ** 20
/** The key of format 1 followed from the inputs alone. */
const format = 2
const algorithm = 'aes-256-gcm'
const nonceBytes = 12
const tagBytes = 16

/** What a file belongs to. */
export interface Identity {
  readonly digests: InputDigests
  /** Returns the secret of learning-key.ts. */
  secret(): Promise<string>
}

/** The digests are part of the key, so that a changed header cannot make a hunt use the runs of other inputs. */
const keyOf = async ({ secret, digests }: Identity): Promise<Buffer> =>
  createHash('sha256')
    .update(JSON.stringify([await secret(), troupeVersion, digests]))
    .digest()

/** Throws 'FileUnusable'. */
export async function writeLearning(path: string, learning: Learning, identity: Identity): Promise<void> {
  try {
    // Unlike JSON, this keeps Maps, and an object that two lists share stays one object.
    const data = serialize(learning)
    if (data.length > bytesMax) throw new Error(`the runs take more than ${bytesMax / 2 ** 20} MiB`)
    const nonce = randomBytes(nonceBytes)
    const cipher = createCipheriv(algorithm, await keyOf(identity), nonce)
    const body = Buffer.concat([cipher.update(gzipSync(data)), cipher.final()])
    const header = JSON.stringify({ troupeHuntLearning: format, troupeVersion, digests: identity.digests })
    async function* content(): AsyncGenerator<Uint8Array> {
      yield Buffer.concat([Buffer.from(`${header}\n`), nonce, cipher.getAuthTag(), body])
    }
    await replaceFile(path, content(), { isPrivate: true })
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot write "${path}": ${messageOf(error)}`)
  }
}

/** Returns the saved runs, a string that says why the file cannot be used, or undefined if there is no such file. */
export async function readLearning(path: string, identity: Identity): Promise<Learning | string | undefined> {
  try {
    const found = await stat(path)
    if (!found.isFile() || found.size > bytesMax) return foreign
    return decode(await readFile(path), identity.digests, await keyOf(identity))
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

function decode(file: Buffer, expected: InputDigests, key: Buffer): Learning | string {
  const start = file.indexOf('\n') + 1
  const { troupeHuntLearning, troupeVersion: version, digests } = headerOf(file.subarray(0, start))
  if (typeof troupeHuntLearning !== 'number' || !isRecord(digests)) return foreign
  if (troupeHuntLearning !== format || version !== troupeVersion) return 'another version of Troupe wrote it'
  const changed = differingInputs([expected, digests])
  if (changed.length > 0) return `these have changed: ${changed.join(', ')}`
  let packed: Buffer
  try {
    const decipher = createDecipheriv(algorithm, key, file.subarray(start, start + nonceBytes), {
      authTagLength: tagBytes,
    })
    decipher.setAuthTag(file.subarray(start + nonceBytes, start + nonceBytes + tagBytes))
    packed = Buffer.concat([decipher.update(file.subarray(start + nonceBytes + tagBytes)), decipher.final()])
  } catch {
    return `it is damaged, or has the key of another machine or working directory. To share it, give each hunt the same ${keyVariable}`
  }
  return deserialize(gunzipSync(packed, { maxOutputLength: bytesMax }))
}
