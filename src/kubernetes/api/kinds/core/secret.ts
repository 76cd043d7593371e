/** Secret: pkg/registry/core/secret/strategy.go and SetDefaults_Secret. stringData is write-only. */

import { latin1 } from '../../../../base/bytes.js'
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { secretRow } from '../../printers/cluster.js'
import type { Secret } from '../../types/core-v1.js'
import { validateSecret, validateSecretUpdate } from '../../validation/core/data.js'
import { keyPairWarnings } from './key-pair-warnings.js'

export const secretStrategy: Strategy<Secret> = {
  applyDefaults,
  validate: validateSecret,
  validateUpdate: validateSecretUpdate,
  prepareForUpdate: (object, old) => {
    // An update that omits the type keeps the old one.
    const { type } = old
    if (type) object.type ||= type
  },
  warnings: keyPairWarnings,
  selectableFields: { type: (object) => object.type ?? '' },
  ...tablePrinter('Secret', secretRow),
}

const encodeBase64 = (text: string): string => btoa(latin1(new TextEncoder().encode(text)))

function applyDefaults(secret: Secret): void {
  const encoded = Object.entries(secret.stringData ?? {}).map(([key, text]) => [key, encodeBase64(text)])
  if (encoded.length > 0) secret.data = { ...secret.data, ...Object.fromEntries(encoded) }
  delete secret.stringData
  secret.type ||= 'Opaque'
}
