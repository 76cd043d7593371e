/** MutatingAdmissionWebhook: calls the matching webhooks in sequence and applies their patches (webhook/mutating/dispatcher.go). */

import { messageOf } from '../../../../base/errors.js'
import { exact, exactJson } from '../../../api/codec/exact-json.js'
import { parseJson } from '../../../api/codec/json-text.js'
import { internalError, timeout } from '../../../api/meta/status.js'
import { applyJsonPatch } from '../../../api/patch/json-patch.js'
import type { Attributes } from '../attributes.js'
import { changeObject, Reinvocation } from '../changes.js'
import type { AdmissionContext, AdmissionPlugin, Round } from '../plugin.js'
import { CallFailure } from './failures.js'
import { type Hook, hooksOf, mayMatch } from './hooks.js'
import { type Invocation, invocationOf, invoke, type WebhookPorts } from './invoke.js'
import { isExempt } from './match.js'

const prefix = 'mutation.webhook.admission.k8s.io/'
const patchPrefix = 'patch.webhook.admission.k8s.io/'
const pluginName = 'MutatingAdmissionWebhook'

export function mutatingWebhooks(ports: WebhookPorts): AdmissionPlugin {
  return {
    name: pluginName,
    callsWebhooks: (context, kind) => mayMatch(hooksOf(context, 'mutatingwebhookconfigurations', kind), kind),
    handlesUnstored: true,
    admit(attributes, context, round) {
      if (attributes.isInternal || isExempt(attributes, context.gates)) return
      const hooks = hooksOf(context, 'mutatingwebhookconfigurations', attributes.kind)
      if (hooks.length === 0) return
      return mutate({ attributes, context, round, ports }, hooks)
    },
  }
}

interface Admission {
  readonly attributes: Attributes
  readonly context: AdmissionContext
  readonly round: Round
  readonly ports: WebhookPorts
}

async function mutate(admission: Admission, hooks: readonly Hook[]): Promise<void> {
  const { attributes, context, round, ports } = admission
  const reinvocation = Reinvocation.of(pluginName, round, attributes)
  for (const [i, hook] of hooks.entries()) {
    const invocation = await invocationOf(hook, attributes, context, ports)
    if (!invocation || !reinvocation.isDue(hook.id)) continue
    const changed = await invokeAndPatch(admission, invocation, i)
    if (changed) reinvocation.changed()
    if (hook.webhook.reinvocationPolicy === 'IfNeeded') reinvocation.saw(hook.id)
  }
  reinvocation.leave(attributes)
}

/** Calls the webhook and applies its patch. Returns whether the object changed. Throws ApiError. */
async function invokeAndPatch({ attributes, context, round, ports }: Admission, invocation: Invocation, index: number): Promise<boolean> {
  const { configuration, webhook } = invocation.hook
  const suffix = `round_${round.number}_index_${index}`
  const annotateMutation = (mutated: boolean): void =>
    attributes.annotate?.(`${prefix}${suffix}`, JSON.stringify({ configuration, webhook: webhook.name, mutated }))
  try {
    const { changed, operations } = await ports.metrics.observe('admit', invocation.hook, attributes, async () => {
      const { patch } = await invoke(invocation, attributes, context, ports, 'admit')
      const operations = patch ? operationsIn(invocation.hook, patch) : []
      return { operations, changed: operations.length > 0 && (await apply(operations, invocation, attributes, ports)) }
    })
    annotateMutation(changed)
    if (operations.length > 0) {
      const value = exactJson({ configuration, webhook: webhook.name, patch: operations, patchType: 'JSONPatch' })
      attributes.annotate?.(`${patchPrefix}${suffix}`, value, 'Request')
    }
    return changed
  } catch (error) {
    annotateMutation(false)
    if (!(error instanceof CallFailure)) throw error
    ports.onFailure(invocation.hook, attributes, error)
    if (webhook.failurePolicy !== 'Ignore') throw internalError(error.message)
    attributes.annotate?.(`failed-open.${prefix}${suffix}`, webhook.name)
    if (attributes.caller?.signal.aborted) throw timeout('request did not complete within requested timeout', 0)
    return false
  }
}

function operationsIn(hook: Hook, patch: string): readonly unknown[] {
  try {
    return (exact(parseJson(patch).value) as readonly unknown[] | null) ?? []
  } catch (error) {
    throw new CallFailure(hook, `received undecodable patch in webhook response: ${messageOf(error)}`)
  }
}

/** Applies the patch to the object in the webhook's version, then defaults the result and stores it in the attributes. */
function apply(
  operations: readonly unknown[],
  { hook, kind, object, old }: Invocation,
  attributes: Attributes,
  ports: WebhookPorts,
): Promise<boolean> {
  if (!object || !attributes.object)
    throw internalError(
      `admission webhook ${JSON.stringify(hook.webhook.name)} attempted to modify the object, which is not supported for this operation`,
    )
  return changeObject({ attributes, kind, object, old }, (before) => applyJsonPatch(before, operations), ports)
}
