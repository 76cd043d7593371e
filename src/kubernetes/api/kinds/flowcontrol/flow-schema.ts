/** FlowSchema: pkg/registry/flowcontrol/flowschema/strategy.go and SetDefaults_FlowSchemaSpec. */

import type { Strategy } from '../../kind.js'
import { flowSchemaRow } from '../../printers/access.js'
import { tablePrinter } from '../../printers/cells.js'
import type { FlowSchema } from '../../types/flowcontrol-v1.js'
import { validateFlowSchema } from '../../validation/flowcontrol/flow-schema.js'
import { keepSpecAndAllMetadata } from '../carry-over.js'

const precedence = 1000

export const flowSchemaStrategy: Strategy<FlowSchema> = {
  validate: validateFlowSchema,
  validateUpdate: validateFlowSchema,
  validateStatusUpdate: validateFlowSchema,
  applyDefaults: ({ spec }) => {
    if (spec) spec.matchingPrecedence ||= precedence
  },
  prepareForStatusUpdate: keepSpecAndAllMetadata,
  hasGeneration: true,
  resetFields: { main: ['status'], status: ['metadata', 'spec'] },
  revalidatesMetadata: 'all',
  ...tablePrinter('FlowSchema', flowSchemaRow),
}
