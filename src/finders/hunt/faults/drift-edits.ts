/** Chooses the fields of an operator's object that a person might edit, and makes the edit. */

import { textOfBase64, toBase64 } from '../../../base/bytes.js'
import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'

type Keys = readonly string[]

const image = ['spec', 'template', 'spec', 'containers', '0', 'image']
const keysByKind: Readonly<Record<string, readonly Keys[]>> = {
  Deployment: [['spec', 'replicas'], image],
  StatefulSet: [['spec', 'replicas'], image],
  DaemonSet: [image],
  Service: [['spec', 'ports', '0', 'port']],
  Role: [['rules', '0', 'resources', '0']],
  ClusterRole: [['rules', '0', 'resources', '0']],
  // Kubernetes' own controllers do not undo the edits of a pod either.
  Pod: [],
}

function leaves(value: unknown, keys: Keys = []): Keys[] {
  if (typeof value !== 'object' || value === null) return value === undefined || value === null ? [] : [keys]
  return Object.entries(value).flatMap(([key, item]) => leaves(item, [...keys, key]))
}

/** Of a kind that is not listed, the first value in `spec` or `data` is edited. */
export function editablePaths(object: KubeObject, isFixed: (path: string) => boolean): string[] {
  const listed = object.apiVersion.includes('.') && !object.apiVersion.includes('.k8s.io/') ? undefined : keysByKind[object.kind]
  const paths = (listed ?? leaves({ spec: object['spec'], data: object['data'] })).map((keys) => keys.join('.')).filter(isFixed)
  return listed ? paths : paths.slice(0, 1)
}

/** A JSON merge patch, or undefined if the object lacks the field. */
export function editPatch(object: KubeObject, path: string): object | undefined {
  const keys = leaves(object).find((one) => one.join('.') === path)
  function edited(value: unknown, [key, ...rest]: Keys, isInList: boolean): unknown {
    // A new member leaves a claim behind, and an operator may rightly refuse to remove one that holds data.
    if (key === undefined && object.kind === 'StatefulSet' && path === 'spec.replicas') return Math.abs(Number(value) - 1)
    if (key === undefined) return changed(value, object.kind === 'Secret' && path.startsWith('data.'))
    if (Array.isArray(value)) return value.with(Number(key), edited(value[Number(key)], rest, true))
    // A merge patch replaces a list, so its items must be whole.
    return isRecord(value) ? { ...(isInList && value), [key]: edited(value[key], rest, isInList) } : value
  }
  return keys && Object(edited(object, keys, false))
}

function changed(value: unknown, isBase64: boolean): unknown {
  if (typeof value === 'number') return value + 1
  if (typeof value === 'boolean') return !value
  return isBase64 ? toBase64(new TextEncoder().encode(`${textOfBase64(String(value))}-edited`)) : `${value}-edited`
}
