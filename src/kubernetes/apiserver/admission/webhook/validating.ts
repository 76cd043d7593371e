/** ValidatingAdmissionWebhook: calls all matching webhooks in parallel with the final object (webhook/validating/dispatcher.go). */
import { internalError, timeout } from '../../../api/meta/status.js'
import type { Attributes } from '../attributes.js'
import type { AdmissionContext, AdmissionPlugin } from '../plugin.js'
import { CallFailure } from './failures.js'
import { type Hook, hooksOf, mayMatch } from './hooks.js'
import { type Invocation, invocationOf, invoke, type WebhookPorts } from './invoke.js'
import { isExempt } from './match.js'

const prefix = 'validating.webhook.admission.k8s.io/'

export function validatingWebhooks(ports: WebhookPorts): AdmissionPlugin {
  return {
    name: 'ValidatingAdmissionWebhook',
    callsWebhooks: (context, kind) => mayMatch(hooksOf(context, 'validatingwebhookconfigurations', kind), kind),
    handlesUnstored: true,
    validate(attributes, context) {
      if (attributes.isInternal || isExempt(attributes, context.gates)) return
      const hooks = hooksOf(context, 'validatingwebhookconfigurations', attributes.kind)
      if (hooks.length === 0) return
      return validate(hooks, attributes, context, ports)
    },
  }
}

async function validate(hooks: readonly Hook[], attributes: Attributes, context: AdmissionContext, ports: WebhookPorts): Promise<void> {
  const invocations: Invocation[] = []
  for (const hook of hooks) {
    const invocation = await invocationOf(hook, attributes, context, ports)
    if (invocation) invocations.push(invocation)
  }
  if (invocations.length === 0) return
  if (attributes.caller?.signal.aborted) throw timeout('request did not complete within requested timeout', 0)
  const errors: unknown[] = []
  await Promise.all(
    invocations.map(async (invocation, i) => {
      try {
        await ports.metrics.observe('validating', invocation.hook, attributes, () =>
          invoke(invocation, attributes, context, ports, 'validating'),
        )
      } catch (error) {
        if (!(error instanceof CallFailure)) {
          errors.push(error)
          return
        }
        ports.onFailure(invocation.hook, attributes, error)
        if (invocation.hook.webhook.failurePolicy !== 'Ignore') errors.push(internalError(error.message))
        else attributes.annotate?.(`failed-open.${prefix}round_0_index_${i}`, invocation.hook.webhook.name)
      }
    }),
  )
  const [first] = errors
  if (first) throw first
}
