/** Options of `troupe check`. */
import { type Command, InvalidArgumentError } from 'commander'
import { defaultKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { loadRecorder } from '../../finders/manifests/helm/drivers/load.js'
import { integer, type Run, repeated, verboseReport } from './arguments.js'

export function addCheck(program: Command, run: Run): void {
  program
    .command('check')
    .description('Install manifests or a chart in a simulated cluster, and rehearse rollouts, drains and outages; exits 6 on a finding')
    .argument(
      '[paths...]',
      'Files, folders, kustomizations, Flux or Argo CD repositories, and at most one Helm chart; - reads standard input',
    )
    .usage('[options] <paths...>')
    .option('--seed <seed>', 'Random seed; the same seed replays the same run', '1')
    .option('--seeds <n>', 'Run this many consecutive seeds (default: 2 or 4)', integer)
    .option('--shrink', 'Reduce every finding to the fewest steps, however long that takes')
    .option('--no-shrink', 'Reduce the findings only of small inputs (default)')
    .option('--base <revision>', 'Check only what differs from this Git revision, and rehearse the upgrade from it', once)
    .option('--sarif <file>', 'Also write the findings as SARIF')
    .option('--json', 'Print JSON')
    .addOption(verboseReport())
    .option('--exclude <patterns...>', 'Leave out these files, folders and applications, such as tests or "*.dev.yaml"')
    .option('--applications <names>', 'Check only these Flux or Argo CD applications, separated by commas', commaSeparated)
    .option('--offline', 'Download no chart or repository, and use only those in the cache')
    .option('--chart <chart>', 'Check this Helm chart, which may be a reference such as REPOSITORY/NAME', once)
    .option('-f, --values <file>', 'Values file for the chart (repeatable)', repeated)
    .option('--set <key=value>', 'Value for the chart (repeatable)', repeated)
    .option('--set-string <key=value>', 'Value for the chart that stays a string (repeatable)', repeated)
    .option('--version <version>', 'Version of a chart from a repository (default: the latest)', once)
    .option('--api-versions <versions>', "API versions that your cluster also serves, for the chart's .Capabilities", commaSeparated)
    .option('--release <name>', 'Release name for the chart (default: release-name)')
    .option('--upgrade-to <paths...>', 'Also rehearse an upgrade to these manifests, or to this chart')
    .option('--upgrade-values <file>', 'Values file for the upgrade, in place of those of -f (repeatable)', repeated)
    .option('--upgrade-set <key=value>', 'Value for the upgrade, in addition to those of --set (repeatable)', repeated)
    .option('-n, --namespace <name>', 'Namespace of the release, and of objects that name none (default: default)')
    .option('--kubernetes-version <version>', `Kubernetes version: ${kubernetesVersions.join(', ')} (default: ${defaultKubernetesVersion})`)
    .option('--kube-apiserver-arg <name=value>', "Your cluster's feature-gates or runtime-config flag (repeatable)", repeated)
    .option('--steps <steps>', 'Steps to run after the installation, separated by commas (default: all)', commaSeparated)
    .option('--accepted <file>', 'YAML list of findings that do not fail the check, each with an id and a reason', once)
    .option('--fail-on <rules>', 'Rules whose notes also fail the check, separated by commas', commaSeparated)
    .option('--junit <file>', 'Also write the result as JUnit XML')
    .option('--report <file>', 'Also write an HTML report')
    .action((paths: string[], options) => run(async () => (await import('../commands/check.js')).check(paths, options, loadRecorder)))
}

/**
 * After a usage error of `troupe check`, deletes the report files that its flags name, so that no earlier passing report stays in place.
 */
export async function afterUsageError([command, ...args]: readonly string[]): Promise<void> {
  if (command === 'check') await (await import('../commands/check-reports.js')).removeReportsAfterUsageError(args)
}

const commaSeparated = (text: string, earlier: string[] = []): string[] => [...earlier, ...text.split(',')]

/** An argument parser that refuses a repeated flag, of which Commander would silently keep only the last value. */
function once(text: string, earlier: string | undefined): string {
  if (earlier !== undefined) throw new InvalidArgumentError('The option can be given only once.')
  return text
}
