/**
 * Tracks the use of Secret-based service account tokens (KEP-2799). It labels the Secret with the date of last use, and rejects a token
 * whose Secret is labeled invalid. The legacy-serviceaccount-token-cleaner-controller reads the first label and sets the second.
 */

import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { KubeObject } from '../../api/meta/object.js'
import { invalidSinceLabel, lastUsedLabel } from '../../api/meta/secret-tokens.js'
import type { GroupResource } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'

const dayMs = 24 * 3_600_000

export interface SecretTokens {
  /** Records a use of the Secret's token. Returns an error message if the token has been marked invalid. */
  use(secret: KubeObject, account: string): string | undefined
}

export function createSecretTokens(
  { clock, log }: Pick<Context, 'clock' | 'log'>,
  label: (target: GroupResource & { namespace: string; name: string }, labels: Readonly<Record<string, string>>) => Promise<void>,
): SecretTokens {
  /** Secrets with a label update in flight. */
  const updating = new Set<string>()
  const recordUse = ({ metadata: { namespace = '', name, labels } }: KubeObject): void => {
    const key = `${namespace}/${name}`
    const now = clock.now()
    const today = dayOf(now)
    const last = labels?.[lastUsedLabel]
    // Another server's clock may have reached the next day.
    if (last === today || last === dayOf(now + dayMs) || updating.has(key)) return
    updating.add(key)
    label({ group: '', resource: 'secrets', namespace, name }, { [lastUsedLabel]: today })
      .catch((error: unknown) => log.warn('A token could not be marked as used', { secret: key, message: messageOf(error) }))
      .finally(() => updating.delete(key))
  }
  return {
    use(secret, account) {
      if (secret.type !== 'kubernetes.io/service-account-token') return undefined
      recordUse(secret)
      const { namespace, name, labels } = secret.metadata
      if (!labels?.[invalidSinceLabel]) return undefined
      return `the token in secret ${namespace}/${name} for service account ${namespace}/${account} has been marked invalid. Use tokens from the TokenRequest API or manually created secret-based tokens, or remove the '${invalidSinceLabel}' label from the secret to temporarily allow use of this token`
    },
  }
}

function dayOf(ms: number): string {
  return formatTime(ms).slice(0, 10)
}
