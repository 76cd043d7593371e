/** APIService: kube-aggregator's pkg/registry/apiservice and its v1 defaults. */
import type { Strategy, StrategyContext } from '../../kind.js'
import { formatTime } from '../../meta/time.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import { apiServiceRow } from '../../printers/cluster.js'
import type { APIService } from '../../types/apiregistration-v1.js'
import { apiServiceName, validateApiService, validateApiServiceStatusUpdate } from '../../validation/apiregistration/api-service.js'
import { keepAllButStatus } from '../carry-over.js'

const httpsPort = 443

export const apiServiceStrategy: Strategy<APIService> = {
  applyDefaults: ({ spec }) => {
    if (spec?.service) spec.service.port ??= httpsPort
  },
  prepareForCreate,
  validate: validateApiService,
  revalidatesMetadata: 'both',
  validateStatusUpdate: validateApiServiceStatusUpdate,
  prepareForStatusUpdate: keepAllButStatus,
  nameRule: apiServiceName,
  allowUnconditionalUpdate: false,
  resetFields: { main: ['status'], status: ['spec', 'metadata'] },
  ...tablePrinterWithColumns(
    [
      ['Service', 'string'],
      ['Available', 'string'],
      ['Age', 'string'],
    ],
    apiServiceRow,
  ),
}

/** A local APIService (one without spec.service) is available immediately. */
function prepareForCreate(service: APIService, { now }: StrategyContext): void {
  service.status = {}
  if (service.spec?.service) return
  service.status.conditions = [
    {
      type: 'Available',
      status: 'True',
      lastTransitionTime: formatTime(now),
      reason: 'Local',
      message: 'Local APIServices are always available',
    },
  ]
}
