/**
 * Wraps the store client with encryption at rest. Reads, watches and transactions all pass through it, so the rest of the API server sees
 * only plaintext.
 *
 * With AllowUnsafeMalformedObjectDeletion, a value that cannot be decrypted is marked. Otherwise it is fatal, because nothing could remove
 * it: the actor crashes with an error that names the key.
 */

import { InvariantError, unreachable } from '../../../base/assert.js'
import { type CodedError, codeOf, messageOf } from '../../../base/errors.js'
import type { StoreClient } from '../../../store/client.js'
import type { Compare, KeyValue, Operation, OperationResult, StoreEvent, TxnParams, TxnResult } from '../../../store/protocol.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Registry } from '../../api/registry.js'
import { registryPrefix } from '../resource/keys.js'
import type { Ciphers } from './ciphers.js'
import type { EncryptionSettings } from './protocol.js'
import { createTransformer, type Transformer } from './transformer.js'

export interface ClearValue extends KeyValue {
  /** If set, `value` is still as it is stored. */
  readonly decryptionProblem?: string
}

/** A store client that returns plaintext. */
export interface ClearStore extends StoreClient {
  /** Whether the key's last seen value was written with an old key or provider. Absent if encryption is off. */
  isOutdated?(key: string): boolean
}

export function encryptStore(store: StoreClient, settings: EncryptionSettings, ciphers: Ciphers, registry: Registry): ClearStore {
  const transformerOf = transformerLookup(settings, ciphers, registry)
  const marksFailures = isGateOn('AllowUnsafeMalformedObjectDeletion', registry.gates)
  const item = (one: KeyValue): KeyValue => {
    const transformer = transformerOf(one.key)
    return transformer ? decrypt(transformer, one, marksFailures) : one
  }
  /** Keys whose values need re-encryption at their next write. */
  const outdated = new Set<string>()
  const newest = (one: KeyValue): KeyValue => {
    if (transformerOf(one.key)?.isOutdated(one.value)) outdated.add(one.key)
    else outdated.delete(one.key)
    return item(one)
  }
  const gone = (one: KeyValue): KeyValue => {
    outdated.delete(one.key)
    return one
  }
  const event = (one: StoreEvent): StoreEvent => ({
    ...one,
    item: one.type === 'delete' ? gone(one.item) : newest(one.item),
    ...(one.previous ? { previous: item(one.previous) } : {}),
  })
  return {
    ...store,
    async range(params, options) {
      const result = await store.range(params, options)
      return params.keysOnly || params.countOnly ? result : { ...result, items: result.items.map(newest) }
    },
    isOutdated: (key) => outdated.has(key),
    async txn(params, options) {
      return decryptResult(await store.txn(encryptTxn(params, transformerOf), options), params, item)
    },
    async *watch(params, options) {
      for await (const { revision, events } of store.watch(params, options)) yield { revision, events: events.map(event) }
    },
  }
}

function decrypt(transformer: Transformer, stored: KeyValue, marksFailures: boolean): ClearValue {
  try {
    return { ...stored, value: transformer.fromStore(stored.value, stored.key) }
  } catch (error) {
    if (codeOf(error) !== 'CannotDecrypt') throw error
    // Without a code, the error is fatal to the watch cache. A request that reads an old revision only fails.
    if (!marksFailures) throw new Error(messageOf(error))
    return { ...stored, decryptionProblem: ((error as CodedError).details as { why: string }).why }
  }
}

function encryptTxn(params: TxnParams, transformerOf: (key: string) => Transformer | undefined): TxnParams {
  const { compare, success, failure } = params
  const encrypt = (operation: Operation): Operation => {
    const transformer = operation.type === 'put' ? transformerOf(operation.key) : undefined
    return operation.type === 'put' && transformer
      ? { ...operation, value: transformer.toStore(operation.value, operation.key) }
      : operation
  }
  // Each encryption uses a fresh nonce, so a compare on the value could never succeed.
  const bad = compare.find(({ target, key }: Compare) => target === 'value' && transformerOf(key))
  if (bad) throw new InvariantError(`Cannot compare the value of "${bad.key}": it is encrypted`)
  return { ...params, success: success.map(encrypt), failure: failure.map(encrypt) }
}

function decryptResult(result: TxnResult, { success, failure }: TxnParams, item: (one: KeyValue) => KeyValue): TxnResult {
  const operations = result.succeeded ? success : failure
  const results = result.results.map((one, i): OperationResult => {
    const operation = operations[i]
    switch (one.type) {
      case 'range':
        return operation?.type === 'range' && (operation.keysOnly || operation.countOnly) ? one : { ...one, items: one.items.map(item) }
      case 'put':
        return one.previous ? { ...one, previous: item(one.previous) } : one
      case 'delete':
        return { ...one, previous: one.previous.map(item) }
      default:
        return unreachable(one)
    }
  })
  return { ...result, results }
}

/** Maps a store key to the transformer of the first entry that matches its resource, or to undefined for plaintext. */
function transformerLookup(
  { resources }: EncryptionSettings,
  ciphers: Ciphers,
  registry: Registry,
): (key: string) => Transformer | undefined {
  const entries = resources.map((one) => ({ names: new Set(one.resources), transformer: createTransformer(one.providers, ciphers) }))
  const storages = new Map<string, { group: string; resource: string }>()
  for (const { storage, group, plural } of registry.kinds()) if (!storages.has(storage)) storages.set(storage, { group, resource: plural })
  const known = new Map<string, Transformer | undefined>()
  return (key) => {
    if (!key.startsWith(registryPrefix)) return undefined
    const [first = '', second = ''] = key.slice(registryPrefix.length).split('/', 2)
    const both = `${first}/${second}`
    // A storage prefix has one or two segments: 'secrets', 'services/specs', or a custom resource's 'group/plural'.
    const storage = storages.has(both) || (!storages.has(first) && first.includes('.')) ? both : first
    if (known.has(storage)) return known.get(storage)
    const [group, resource] = storage.includes('/') ? storage.split('/', 2) : ['', storage]
    const of = storages.get(storage) ?? { group: group ?? '', resource: resource ?? '' }
    const names = [of.group === '' ? of.resource : `${of.resource}.${of.group}`, `*.${of.group}`, '*.*']
    const transformer = entries.find((entry) => names.some((name) => entry.names.has(name)))?.transformer
    known.set(storage, transformer)
    return transformer
  }
}
