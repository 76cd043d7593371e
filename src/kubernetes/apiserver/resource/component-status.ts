/**
 * Serves ComponentStatuses, which are computed per request and never stored. Upstream probes the health endpoints of the scheduler, the
 * controller manager and etcd (pkg/registry/core/componentstatus). Troupe checks which actors are running.
 */

import { unreachable } from '../../../base/assert.js'
import type { Address } from '../../../kernel/address.js'
import type { KubeObject } from '../../api/meta/object.js'
import { methodNotAllowed, notFound } from '../../api/meta/status.js'
import type { ApiCall, HandlerResult, ResourceTarget, Served } from '../pipeline/request.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import { keyOf } from './keys.js'
import { parseListOptions } from './list-options.js'
import { resourceOf } from './read.js'
import type { RequestScope } from './request-scope.js'
import { selectionOf } from './selection.js'
import { storedText, wireText } from './wire-form.js'

/** Serves get and list. Throws 405 for other verbs. */
export function componentStatuses(scope: RequestScope, { query }: ApiCall, target: ResourceTarget): HandlerResult {
  const { kind, verb, name } = target
  const items = [...components(scope.context.running(), scope.storeNames)].map(([component, runs]) => itemOf(target, component, runs))
  switch (verb) {
    case 'get': {
      const found = items.find((item) => item.name === name)
      if (!found) throw notFound(resourceOf(kind), name)
      return { type: 'object', code: 200, served: servedOf(found), kind }
    }
    case 'list': {
      const { labelSelector, fieldSelector } = parseListOptions(query, false)
      const selection = selectionOf(kind, labelSelector, fieldSelector)
      return { type: 'list', kind, items: items.filter((item) => selection.matches(item)).map(servedOf), metadata: { resourceVersion: '' } }
    }
    case 'create':
    case 'update':
    case 'patch':
    case 'delete':
    case 'deletecollection':
    case 'watch':
    case 'connect':
      throw methodNotAllowed(resourceOf(kind), verb)
    default:
      return unreachable(verb)
  }
}

/** Maps upstream's component names to whether each is running. All controllers count as one controller-manager. */
function components(running: readonly Address[], storeNames: readonly string[]): Map<string, boolean> {
  const names = new Set(running.map(({ name }) => name))
  return new Map([
    ['scheduler', running.some(({ role }) => role === 'scheduler')],
    ['controller-manager', running.some(({ role }) => role === 'controller')],
    ...storeNames.map((name, index): [string, boolean] => [`etcd-${index}`, names.has(name)]),
  ])
}

function itemOf({ kind }: ResourceTarget, name: string, runs: boolean): StoredItem {
  const condition = runs
    ? { type: 'Healthy', status: 'True', message: 'ok' }
    : { type: 'Healthy', status: 'False', message: '', error: 'the actor is not running' }
  const object: KubeObject = { kind: 'ComponentStatus', apiVersion: 'v1', metadata: { name }, conditions: [condition] }
  const form = { schema: kind.schema, freeze: false }
  return new StoredItem({ key: keyOf(kind, '', name), namespace: '', name }, 0, storedText(object, kind.schema), form)
}

/** Omits the resourceVersion, because ComponentStatuses cannot be watched. */
function servedOf({ object }: StoredItem): Served {
  const { resourceVersion: _, ...metadata } = object.metadata
  const plain: KubeObject = { ...object, metadata }
  return { object: plain, json: () => wireText(plain, undefined) }
}
