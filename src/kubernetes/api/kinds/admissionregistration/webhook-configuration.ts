/**
 * Strategies for the two webhook configuration kinds (pkg/registry/admissionregistration, SetDefaults_ValidatingWebhook and
 * SetDefaults_MutatingWebhook).
 */

import type { Strategy } from '../../kind.js'
import { webhookConfigurationRow } from '../../printers/access.js'
import { tablePrinter } from '../../printers/cells.js'
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../../types/admissionregistration-v1.js'
import {
  validateWebhookConfiguration,
  validateWebhookConfigurationUpdate,
} from '../../validation/admissionregistration/webhook-configuration.js'
import { countExactChange } from '../carry-over.js'
import { defaultMatch, defaultRules } from './match-resources.js'
import { refusingStaticNames, staticNameWarnings } from './static-names.js'

const timeoutSeconds = 10
const httpsPort = 443

export const validatingWebhookConfigurationStrategy: Strategy<ValidatingWebhookConfiguration> = {
  prepareForUpdate: (object, old) => countExactChange(object, old, 'webhooks'),
  validate: refusingStaticNames(validateWebhookConfiguration),
  validateUpdate: validateWebhookConfigurationUpdate,
  applyDefaults: (object) => {
    for (const webhook of object.webhooks ?? []) defaultWebhook(webhook)
  },
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  revalidatesMetadata: 'all',
  warnings: staticNameWarnings,
  ...tablePrinter('ValidatingWebhook', webhookConfigurationRow),
}

export const mutatingWebhookConfigurationStrategy: Strategy<MutatingWebhookConfiguration> = {
  prepareForUpdate: (object, old) => countExactChange(object, old, 'webhooks'),
  validate: refusingStaticNames(validateWebhookConfiguration),
  validateUpdate: validateWebhookConfigurationUpdate,
  applyDefaults: (object) => {
    for (const webhook of object.webhooks ?? []) {
      defaultWebhook(webhook)
      webhook.reinvocationPolicy ??= 'Never'
    }
  },
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  revalidatesMetadata: 'all',
  warnings: staticNameWarnings,
  ...tablePrinter('MutatingWebhook', webhookConfigurationRow),
}

function defaultWebhook(webhook: ValidatingWebhook | MutatingWebhook): void {
  webhook.failurePolicy ??= 'Fail'
  defaultMatch(webhook)
  webhook.timeoutSeconds ??= timeoutSeconds
  defaultRules(webhook.rules)
  const service = webhook.clientConfig?.service
  if (service) service.port ??= httpsPort
}
