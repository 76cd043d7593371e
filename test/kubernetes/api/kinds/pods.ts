/** Helpers that look up kinds and build minimal Pods. */
import type { Kind } from '../../../../src/kubernetes/api/kind.js'
import { kindOf } from './golden.js'

export function kind(apiVersion: string, name: string): Kind {
  const found = kindOf({ apiVersion, kind: name })
  if (!found) throw new Error(`Cannot test ${name}: it is not served`)
  return found
}

export const pods = kind('v1', 'Pod')
export const podBody = (spec: object, metadata: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', ...metadata },
  spec: { containers: [{ name: 'c', image: 'i:1' }], ...spec },
})
