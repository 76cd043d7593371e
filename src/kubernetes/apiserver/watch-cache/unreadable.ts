/** Stored values that cannot be decrypted or decoded, and upstream's errors for them (AllowUnsafeMalformedObjectDeletion). */

import { minorOf, type Versioned } from '../../../base/kubernetes-version.js'
import { isRecord } from '../../../base/records.js'
import { ApiError, formatGroupResource, type GroupResource, internalError } from '../../api/meta/status.js'
import type { ClearValue } from '../encryption/store.js'
import { registryPrefix } from '../resource/keys.js'
import type { Form } from '../resource/wire-form.js'

export interface Unreadable {
  readonly key: string
  readonly revision: number
  readonly step: 'decrypt' | 'decode'
  readonly problem: string
}

const causesMax = 100
const decoder = new TextDecoder()

/** Returns undefined for a readable value, and for any value while the gate is off. */
export function findUnreadable({ key, value, modRevision: revision, decryptionProblem }: ClearValue, form: Form): Unreadable | undefined {
  if (!form.checksValues) return undefined
  if (decryptionProblem)
    return { key, revision, step: 'decrypt', problem: `data from the storage is not transformable revision=0: ${decryptionProblem}` }
  const why = decodingProblem(value)
  return why === undefined ? undefined : { key, revision, step: 'decode', problem: `object not decodable revision=${revision}: ${why}` }
}

function decodingProblem(value: Uint8Array): string | undefined {
  const text = decoder.decode(value)
  try {
    const object: unknown = JSON.parse(text)
    return isRecord(object) && isRecord(object['metadata']) ? undefined : 'the value has no metadata'
  } catch {
    // The parser's message would quote the value, which may be secret.
    return text.startsWith('k8s:enc:') ? 'the value is encrypted, and no provider is configured for it' : 'the value is not JSON'
  }
}

const corruptObject = (key: string, problem: string): string =>
  `StorageError: corrupt object, Code: 7, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ${problem}`

/** Throws the 500 of a get or delete. */
export function refuseRead(found: Unreadable | undefined): void {
  if (found) throw internalError(corruptObject(`/${found.key.slice(registryPrefix.length)}`, found.problem))
}

/** Throws the 500 of an update or patch. */
export function refuseUpdate(found: Unreadable | undefined): void {
  if (found) throw found.step === 'decrypt' ? internalError(found.problem) : new ApiError(500, '', found.problem)
}

/** Throws the 500 of a list, which names the keys. */
export function refuseList(found: readonly Unreadable[], resource: GroupResource, { kubernetesVersion }: Versioned): void {
  if (found.length === 0) return
  const causes = found
    .slice(0, causesMax)
    .map(({ key, problem }) => ({ reason: 'UnexpectedServerResponse', message: corruptObject(key, problem), field: key }))
  const others = causes.length > 1 ? ` (and ${causes.length - 1} more)` : ''
  const first = minorOf(kubernetesVersion) >= 37 ? `: ${causes[0]?.message}${others}` : ''
  const truncation = causes.length === causesMax ? [{ reason: 'FieldValueTooMany', message: 'too many errors, the list is truncated' }] : []
  throw new ApiError(500, 'StorageReadError', `failed to read one or more ${formatGroupResource(resource)} from the storage${first}`, {
    name: 'list',
    ...(resource.group ? { group: resource.group } : {}),
    kind: resource.resource,
    causes: [...causes, ...truncation],
  })
}
