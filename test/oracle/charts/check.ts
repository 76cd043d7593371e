/** Runs `troupe check --chart` on a case, and reduces its report to whether it predicts a failure. */
import { devNull } from 'node:os'
import { delimiter, dirname } from 'node:path'
import { startTroupe } from '../../support/troupe.js'
import type { Case } from './cases.js'
import type { Helm } from './helm.js'

export interface CheckOutcome {
  /** `crashed` means that the command printed no report. It always counts as a disagreement with Helm. */
  readonly outcome: 'passed' | 'failed' | 'crashed'
  readonly detail: string
}

/** The rules that predict a failure of Helm. The other rules are about availability, which Helm does not test. */
const comparedRules = ['refused', 'upgrade-refused', 'helm-failed', 'never-ready', 'rollout-stuck']
const unusableInput = 8

function argumentsOf({ installed, upgraded, values }: Case): string[] {
  return ['check', '--chart', installed, '--upgrade-to', upgraded, '--values', values, '--seeds', '1', '--steps', 'validate']
}

export const checkCommand = (helm: Helm, subject: Case): string =>
  `PATH=${dirname(helm.path)}:$PATH troupe ${argumentsOf(subject).join(' ')}`

export async function runCheck(helm: Helm, subject: Case): Promise<CheckOutcome> {
  const env = { PATH: dirname(helm.path) + delimiter + process.env['PATH'], KUBECONFIG: devNull }
  const { code, stdout, stderr } = await startTroupe([...argumentsOf(subject), '--json'], env).exited
  const output = `exit code ${code}: ${(stderr + stdout).trim().slice(-600)}`
  if (code === unusableInput) return { outcome: 'failed', detail: output }
  const report = stdout.startsWith('{') ? JSON.parse(stdout) : {}
  if (!report.findings) return { outcome: 'crashed', detail: output }
  const findings = report.findings.filter(({ rule }) => comparedRules.includes(rule))
  if (findings.length === 0) return { outcome: 'passed', detail: `no compared finding, exit code ${code}` }
  return { outcome: 'failed', detail: findings.map(({ id, message }) => `${id}: ${message}`).join('; ') }
}
