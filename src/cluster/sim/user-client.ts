/** The API client of a user's scenario and controllers. It refuses the mistakes that the client of Troupe's components would let pass. */
import { codeOf, messageOf } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import { refuseUnknownOptions } from '../../base/unknown-option.js'
import type { Client } from '../../kubernetes/client/client.js'

const call = ['signal', 'timeoutMs']
const one = [...call, 'namespace', 'subresource']
const write = [...one, 'fieldManager', 'dryRun']
const selectors = ['labelSelector', 'fieldSelector']
const selection = [...call, 'namespace', ...selectors, 'resourceVersion', 'metadataOnly']
const deletion = [...one, 'gracePeriodSeconds', 'propagationPolicy', 'preconditions', 'dryRun']

/** For each method, the index of its options among the arguments, and their names. */
const signatures: Readonly<Record<keyof Client, readonly [index: number, known: readonly string[]]>> = {
  get: [2, [...one, 'metadataOnly']],
  list: [1, [...selection, 'resourceVersionMatch', 'limit', 'continue']],
  watch: [1, [...selection, 'allowWatchBookmarks', 'omitManagedFields', 'timeoutSeconds']],
  create: [2, [...write, 'name']],
  update: [2, write],
  updateStatus: [2, write],
  patch: [4, [...write, 'force']],
  apply: [2, [...write, 'force']],
  delete: [2, deletion],
  deleteCollection: [1, [...deletion, ...selectors]],
  raw: [1, call],
}

/** Throws a TypeError with the code 'InvalidOption'. As a programming error it fails the run, where a CodedError would be retried. */
export function checkOptionNames(name: string, options: unknown, known: readonly string[]): void {
  const code = 'InvalidOption'
  if (options !== undefined && options !== null && !isRecord(options))
    throw Object.assign(new TypeError(`Cannot call ${name}: its options must be an object, got ${String(options)}`), { code })
  try {
    refuseUnknownOptions(name, options, known)
  } catch (error) {
    throw Object.assign(new TypeError(messageOf(error)), { code: codeOf(error) })
  }
}

/** A reconcile's request can serve as the options of a call about its object. `subject` is that object or its name. */
function repeatsName(subject: unknown, options: unknown): boolean {
  const name: unknown = typeof subject === 'string' ? subject : Object(subject).metadata?.name
  return isRecord(options) && options['name'] === name
}

/** Returns a client whose methods reject an unknown option before they send anything. */
export function withCheckedOptionNames(client: Client): Client {
  const methods = Object.entries(signatures).map(([method, [index, known]]) => [
    method,
    async (...args: unknown[]): Promise<unknown> => {
      checkOptionNames(`client.${method}()`, args[index], repeatsName(args[1], args[index]) ? [...known, 'name'] : known)
      return Reflect.apply(client[method as keyof Client], client, args)
    },
  ])
  return Object.fromEntries(methods)
}
