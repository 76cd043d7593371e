/** ResourceQuota: pkg/registry/core/resourcequota/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { resourceQuotaRow } from '../../printers/cluster.js'
import type { ResourceQuota } from '../../types/core-v1.js'
import {
  validateResourceQuota,
  validateResourceQuotaStatusUpdate,
  validateResourceQuotaUpdate,
} from '../../validation/core/resource-quota.js'
import { quantityOf, type ResourceList, roundResources } from './resource-list.js'

export const resourceQuotaStrategy: Strategy<ResourceQuota> = {
  validate: validateResourceQuota,
  validateUpdate: validateResourceQuotaUpdate,
  validateStatusUpdate: validateResourceQuotaStatusUpdate,
  applyDefaults: ({ spec, status }) => {
    for (const list of [spec?.hard, status?.hard, status?.used]) roundResources(list)
  },
  warnings: (object, old) => (old ? [] : quotaWarnings(object.spec?.hard ?? {})),
  ...tablePrinter('ResourceQuota', resourceQuotaRow),
}

/** Warns if a requests quota exceeds the matching limits quota, because the excess can never be used. */
function quotaWarnings(hard: ResourceList): string[] {
  return ['cpu', 'memory', 'storage', 'ephemeral-storage'].flatMap((name) => {
    const bare = hard[`requests.${name}`] === undefined && (name === 'cpu' || name === 'memory')
    const request = bare ? name : `requests.${name}`
    const limit = `limits.${name}`
    const requestAmount = hard[request]
    const limitAmount = hard[limit]
    if (requestAmount === undefined || limitAmount === undefined || quantityOf(requestAmount).cmp(quantityOf(limitAmount)) <= 0) return []
    return [`ResourceQuota ${request} (${requestAmount}) should be less than ${limit} (${limitAmount})`]
  })
}
