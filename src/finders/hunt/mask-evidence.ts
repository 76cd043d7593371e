/** Masks the values of Secrets in each part of a finding. */
import { secretMark } from '../../faults/verdicts/masking/report-fields.js'
import type { SecretValues } from '../../faults/verdicts/secrets.js'
import { actionPaths } from './skipped-actions.js'
import type { Evidence } from './types.js'

const isSecretField = (object: string, path: string): boolean =>
  object.startsWith('Secret ') && /^(data|metadata\.annotations)\./.test(path) && !path.endsWith(actionPaths.renewed)
const namePath = /(\.(name|namespace|kind|instance)|Name)$/

export function maskEvidence(secrets: SecretValues, evidence: Evidence): Evidence {
  const { differences, failures, causes, steps, timeline, output, diagnostics } = evidence
  return {
    differences: differences.map((difference) => ({
      ...difference,
      fields: difference.fields.map(({ path, expected, actual }) => {
        const mask = (value: string): string =>
          isSecretField(difference.object, path)
            ? `"${secretMark}"`
            : secrets.mask(value, namePath.test(path) && secrets.names.has(value.slice(1, -1)))
        return { path, ...(expected && { expected: mask(expected) }), ...(actual && { actual: mask(actual) }) }
      }),
    })),
    failures: failures.map((failure) => ({ ...failure, message: secrets.mask(failure.message) })),
    ...(causes && { causes: secrets.maskData(causes) }),
    ...(steps && { steps: steps.map((step) => secrets.mask(step)) }),
    timeline: timeline.map((entry) => ({
      ...entry,
      ...(entry.subject && { subject: secrets.mask(entry.subject, true) }),
      message: secrets.mask(entry.message, entry.kind === 'request'),
    })),
    // The diagnostics were masked when they were collected.
    ...(diagnostics && { diagnostics }),
    output: output.map((line) => secrets.mask(line)),
  }
}
