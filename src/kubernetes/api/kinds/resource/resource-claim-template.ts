/** ResourceClaimTemplate: pkg/registry/resource/resourceclaimtemplate/strategy.go. */
import type { Strategy } from '../../kind.js'
import { ageRow, tablePrinter } from '../../printers/cells.js'
import type { ResourceClaimTemplate } from '../../types/resource-v1.js'
import type { ResourceClaimTemplate as BetaTemplate } from '../../types/resource-v1beta1.js'
import { authorizeTemplateWrite } from '../../validation/resource/claim-access.js'
import { validateResourceClaimTemplate, validateResourceClaimTemplateUpdate } from '../../validation/resource/resource-claim.js'
import { defaultBetaClaimRequests, defaultClaimRequests } from './device-request.js'
import { v1beta1Conversions, v1beta1Strategy } from './v1beta1.js'

export const resourceClaimTemplateStrategy: Strategy<ResourceClaimTemplate> = {
  applyDefaults: (object) => defaultClaimRequests(object.spec?.spec),
  authorizeWrite: authorizeTemplateWrite,
  validate: validateResourceClaimTemplate,
  validateUpdate: validateResourceClaimTemplateUpdate,
  ...tablePrinter('ResourceClaimTemplate', ageRow),
}

export const resourceClaimTemplateV1beta1Strategy: Strategy<BetaTemplate> = {
  ...v1beta1Strategy(resourceClaimTemplateStrategy, v1beta1Conversions.ResourceClaimTemplate),
  applyDefaults: (object) => defaultBetaClaimRequests(object.spec?.spec),
}
