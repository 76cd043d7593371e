/** `cluster.why()`. */

import { CodedError } from '../../../base/errors.js'
import { why as ask } from '../../../kubernetes/client/why.js'
import type { Explanation } from '../../../kubernetes/why/explanation.js'
import { formatExplanation } from '../../../kubernetes/why/format.js'
import type { AwaitingExplanation } from '../../../kubernetes/why/work.js'
import type { Connection } from './connection.js'
import type { ObjectRef } from './kinds.js'
import type { NamespaceOptions } from './options.js'
import { nameOf } from './resource-mapper.js'

export type { Blocker, CauseStep, ChainCut, Explanation } from '../../../kubernetes/why/explanation.js'
export { formatExplanation }

export interface WhyOptions extends NamespaceOptions {
  /** Explains the last change of this field, such as 'spec.replicas'. */
  readonly field?: string | undefined
  /** Explains the write that produced this version of the object, or else the last one before it. */
  readonly resourceVersion?: string | undefined
}

export async function why(connection: Connection, ref: ObjectRef, options: WhyOptions = {}): Promise<Explanation> {
  const { explainWithComponents } = await connection.outside(() => import('../../../faults/explain.js'))
  return explainWithComponents(connection.components, options.timeoutMs, (limit) => askApiServer(connection, ref, { ...options, ...limit }))
}

function askApiServer(connection: Connection, ref: ObjectRef, options: WhyOptions): Promise<AwaitingExplanation> {
  return connection.call(`explain ${nameOf(ref)}`, options, async (signal) => {
    const { resource, name, namespace } = await connection.mapper.target(ref, options.namespace, signal)
    if (options.field === '') throw new CodedError('InvalidOption', 'field is empty')
    const type = resource.group ? `${resource.resource}.${resource.version}.${resource.group}` : resource.resource
    return ask(connection.client, `${type}/${name}`, { ...options, namespace, signal, awaits: true })
  })
}
