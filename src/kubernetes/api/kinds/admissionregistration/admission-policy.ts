/**
 * Strategies for ValidatingAdmissionPolicy, MutatingAdmissionPolicy and their bindings (pkg/registry/admissionregistration and the v1
 * defaults).
 */

import { cloneJson } from '../../../../base/records.js'
import type { Strategy } from '../../kind.js'
import { mutatingPolicyRow, policyBindingRow, validatingPolicyRow } from '../../printers/access.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../types/admissionregistration-v1.js'
import {
  validateMutatingAdmissionPolicy,
  validateMutatingAdmissionPolicyBinding,
  validateValidatingAdmissionPolicy,
  validateValidatingAdmissionPolicyBinding,
  validateValidatingAdmissionPolicyStatusUpdate,
} from '../../validation/admissionregistration/admission-policy.js'
import { keepMetadata } from '../carry-over.js'
import { defaultMatchResources } from './match-resources.js'
import { refusingStaticNames, staticNameWarnings } from './static-names.js'

export const validatingAdmissionPolicyStrategy: Strategy<ValidatingAdmissionPolicy> = {
  validate: refusingStaticNames(validateValidatingAdmissionPolicy),
  validateUpdate: validateValidatingAdmissionPolicy,
  validateStatusUpdate: validateValidatingAdmissionPolicyStatusUpdate,
  applyDefaults: defaultPolicy,
  prepareForStatusUpdate: (object, old) => {
    object.spec = cloneJson(old.spec)
    keepMetadata(object, old)
  },
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  revalidatesMetadata: 'all',
  warnings: staticNameWarnings,
  resetFields: { main: ['status'], status: ['metadata', 'spec'] },
  ...tablePrinterWithColumns(
    [
      ['Validations', 'integer'],
      ['ParamKind', 'string'],
      ['Age', 'string'],
    ],
    validatingPolicyRow,
  ),
}

export const mutatingAdmissionPolicyStrategy: Strategy<MutatingAdmissionPolicy> = {
  validate: refusingStaticNames(validateMutatingAdmissionPolicy),
  validateUpdate: validateMutatingAdmissionPolicy,
  applyDefaults: defaultPolicy,
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  revalidatesMetadata: 'all',
  warnings: staticNameWarnings,
  ...tablePrinterWithColumns(
    [
      ['Mutations', 'integer'],
      ['ParamKind', 'string'],
      ['Age', 'string'],
    ],
    mutatingPolicyRow,
  ),
}

const bindingStrategy: Strategy<ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding> = {
  applyDefaults: ({ spec }) => {
    defaultMatchResources(spec?.matchResources)
  },
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  revalidatesMetadata: 'all',
  warnings: staticNameWarnings,
  ...tablePrinterWithColumns(
    [
      ['PolicyName', 'string'],
      ['ParamRef', 'string'],
      ['Age', 'string'],
    ],
    policyBindingRow,
  ),
}

export const validatingAdmissionPolicyBindingStrategy: Strategy<ValidatingAdmissionPolicyBinding> = {
  ...bindingStrategy,
  validate: refusingStaticNames(validateValidatingAdmissionPolicyBinding),
  validateUpdate: validateValidatingAdmissionPolicyBinding,
}

export const mutatingAdmissionPolicyBindingStrategy: Strategy<MutatingAdmissionPolicyBinding> = {
  ...bindingStrategy,
  validate: refusingStaticNames(validateMutatingAdmissionPolicyBinding),
  validateUpdate: validateMutatingAdmissionPolicyBinding,
}

function defaultPolicy({ spec }: ValidatingAdmissionPolicy | MutatingAdmissionPolicy): void {
  if (!spec) return
  spec.failurePolicy ??= 'Fail'
  defaultMatchResources(spec.matchConstraints)
}
