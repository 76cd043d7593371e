/** LimitRange: pkg/registry/core/limitrange/strategy.go and SetDefaults_LimitRangeItem. */
import type { Strategy } from '../../kind.js'
import type { LimitRange, LimitRangeItem } from '../../types/core-v1.js'
import { validateLimitRange } from '../../validation/core/limit-range.js'
import { fillResources, roundResources } from './resource-list.js'

export const limitRangeStrategy: Strategy<LimitRange> = {
  applyDefaults: (object) => {
    for (const item of object.spec?.limits ?? []) defaultItem(item)
  },
  // A LimitRange without a name gets a generated one.
  prepareForCreate: ({ metadata }, { uid }) => {
    metadata.name ||= uid()
  },
  validate: validateLimitRange,
  revalidatesMetadata: 'all',
  allowCreateOnUpdate: true,
}

/** For containers, the default limit falls back to max. The default request falls back to the default limit, then to min. */
function defaultItem(item: LimitRangeItem): void {
  if (item.type === 'Container') {
    item.default = fillResources(item.default, item.max)
    item.defaultRequest = fillResources(fillResources(item.defaultRequest, item.default), item.min)
  }
  for (const list of [item.max, item.min, item.default, item.defaultRequest, item.maxLimitRequestRatio]) roundResources(list)
}
