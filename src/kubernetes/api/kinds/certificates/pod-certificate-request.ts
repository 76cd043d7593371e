/** PodCertificateRequest: pkg/registry/certificates/podcertificaterequest. Admission checks that the user may sign. */
import type { Strategy } from '../../kind.js'
import { podCertificateRequestRow } from '../../printers/access.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import type { PodCertificateRequest } from '../../types/certificates-v1beta1.js'
import {
  validatePodCertificateRequest,
  validatePodCertificateRequestUpdate,
} from '../../validation/certificates/pod-certificate-request.js'
import { validatePodCertificateStatus } from '../../validation/certificates/pod-certificate-status.js'
import { keepAllButStatus } from '../carry-over.js'

/** One day. */
const defaultMaxExpirationSeconds = 86_400

export const podCertificateRequestStrategy: Strategy<PodCertificateRequest> = {
  applyDefaults: ({ spec }) => {
    if (spec) spec.maxExpirationSeconds ??= defaultMaxExpirationSeconds
  },
  validate: validatePodCertificateRequest,
  validateUpdate: validatePodCertificateRequestUpdate,
  prepareForStatusUpdate: keepAllButStatus,
  validateStatusUpdate: (object, before, _warn, context) => validatePodCertificateStatus(object, before, context),
  allowUnconditionalUpdate: false,
  selectableFields: {
    'spec.signerName': (object) => object.spec.signerName,
    'spec.podName': (object) => object.spec.podName,
    'spec.nodeName': (object) => object.spec.nodeName,
  },
  resetFields: { status: ['spec'] },
  ...tablePrinterWithColumns(
    [
      ['PodName', 'string'],
      ['ServiceAccountName', 'string'],
      ['NodeName', 'string'],
      ['SignerName', 'string'],
      ['State', 'string'],
      ['UnverifiedUserAnnotations', 'string'],
    ],
    podCertificateRequestRow,
  ),
}
