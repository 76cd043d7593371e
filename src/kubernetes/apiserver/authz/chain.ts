/**
 * The union of the authorizers in --authorization-mode (apiserver/pkg/authorization/union). The first to allow or deny decides. If none has
 * an opinion, their reasons and errors are joined. The group system:masters bypasses the chain.
 */
import { mastersGroup } from '../authn/user.js'
import type { Authorizer, Decision, PolicyRule } from './authorizer.js'
import type { AccessWebhookSettings, AuthorizerSettings } from './protocol.js'

const everything: readonly PolicyRule[] = [
  { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
  { verbs: ['*'], nonResourceURLs: ['*'] },
]
const alwaysAllow: Authorizer = { authorize: () => ({ allowed: true, reason: '' }), rulesFor: () => everything }
const alwaysDeny: Authorizer = { authorize: () => ({ allowed: false, reason: 'Everything is forbidden.' }), rulesFor: () => [] }

/** `builtIn` combines Node and RBAC. It takes the position of whichever of the two is listed first. */
export function createAuthorizerChain(
  builtIn: Authorizer,
  settings: readonly AuthorizerSettings[] | undefined,
  webhook: (settings: AccessWebhookSettings) => Authorizer,
): Authorizer {
  const parts = (settings ?? [{ type: 'RBAC' as const }]).map((one) => {
    if (one.type === 'Webhook') return webhook(one)
    return one.type === 'AlwaysAllow' ? alwaysAllow : one.type === 'AlwaysDeny' ? alwaysDeny : builtIn
  })
  const chain = [...new Set(parts)]
  const [first] = chain
  if (chain.length === 1 && first === builtIn) return builtIn
  const unresolved = chain.flatMap((one) => one.unresolved ?? [])
  return {
    authorize(attributes) {
      if (attributes.user.groups.includes(mastersGroup)) return { allowed: true, reason: '' }
      const undecided: Decision[] = []
      for (const one of chain) {
        const decision = one.authorize(attributes)
        if (decision.allowed || decision.denied) return decision
        undecided.push(decision)
      }
      const collect = (part: 'reason' | 'error'): string[] => undecided.flatMap((one) => one[part] || [])
      const errors = collect('error')
      const error = errors.length > 1 ? `[${errors.join(', ')}]` : errors[0]
      return { allowed: false, reason: collect('reason').join('\n'), ...(error ? { error } : {}) }
    },
    rulesFor: (user, namespace) => chain.flatMap((one) => one.rulesFor(user, namespace)),
    ...(unresolved.length > 0 ? { unresolved } : {}),
  }
}
