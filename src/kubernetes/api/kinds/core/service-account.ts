/** ServiceAccount: pkg/registry/core/serviceaccount/strategy.go. Secret references are reduced to their names. */
import type { Strategy } from '../../kind.js'
import { ageRow, tablePrinterWithColumns } from '../../printers/cells.js'
import type { ServiceAccount } from '../../types/core-v1.js'
import { validateServiceAccount, validateServiceAccountUpdate } from '../../validation/core/service-account.js'

export const serviceAccountStrategy: Strategy<ServiceAccount> = {
  validate: validateServiceAccount,
  validateUpdate: validateServiceAccountUpdate,
  prepareForCreate: cleanSecretReferences,
  prepareForUpdate: cleanSecretReferences,
  warnings: ({ metadata }) =>
    metadata.annotations?.['kubernetes.io/enforce-mountable-secrets'] === undefined
      ? []
      : [
          'metadata.annotations[kubernetes.io/enforce-mountable-secrets]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets',
        ],
  ...tablePrinterWithColumns([['Age', 'string']], ageRow),
}

function cleanSecretReferences(account: ServiceAccount): void {
  if (account.secrets) account.secrets = account.secrets.map(({ name }) => (name === undefined ? {} : { name }))
}
