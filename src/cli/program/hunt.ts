/** `troupe hunt`. */
import { type Command, Option } from 'commander'
import { huntFaults } from '../../hunt/types.js'
import { collected, duration, integer, type Run, wordsOf } from './arguments.js'

const repeated = (text: string, earlier: readonly string[] = []): string[] => collected(text, earlier)

export function addHunt(program: Command, run: Run): void {
  program
    .command('hunt')
    .description('Find bugs in an unmodified operator by injecting one fault per run; the exit code is the verdict')
    .usage('[options] [-- <command...>]')
    .argument('[command...]', 'The operator. It gets $KUBECONFIG; {kubeconfig} in an argument is replaced by the same path')
    .option('--manifests <path>', 'File or folder to apply first, such as CRDs (repeatable)', collected, [])
    .option('--chart <path>', 'Helm chart with the operator, which then runs in its own pods')
    .option('--values <file>', 'Values file for the chart (repeatable)', repeated)
    .option('--set <key=value>', 'Value for the chart (repeatable)', repeated)
    .option('--namespace <name>', "Namespace of the chart's release")
    .option('--deployment <namespace/name>', "The operator's Deployment in the chart or manifests")
    .option('--image <file>', 'Image archive to import first (repeatable)', repeated)
    .option('--in-cluster', "Give the command a pod's environment, with /var/run/secrets")
    .option('--replicas <n>', "Number of operator processes (default: 1, or the Deployment's)", integer)
    .option('--install-timeout <duration>', 'Limit for installing the chart or Deployment (default: 5m)', duration)
    .option('--sample <file>', 'Custom resource to create, change, delete and create again, instead of a workload')
    .option('--explore', "Also test changes to the sample that are generated from its CRD's schema")
    .option('--field <path>', 'Explore only this field and those below it (repeatable)', repeated)
    .option('--workload <file>', 'YAML list of apply, patch, delete and wait steps')
    .addOption(new Option('--workload-command <command>', 'Shell command to run as the workload').conflicts('workload'))
    .option('--service-account <name>', 'Run the operator as this [NAMESPACE/]NAME instead of with all permissions')
    .option('--faults <list>', `Faults to inject (default: ${huntFaults.join(', ')})`, wordsOf(huntFaults))
    .option('--ignore <rule>', 'Kind or Kind:field.path to leave out of comparisons (repeatable)', collected, [])
    .option('--plan <file>', "Run only this plan: a finding's plan file or a chaos plan")
    .option('--budget <duration>', 'Start no new point after this time', duration)
    .option('--settle <duration>', 'Idle time after which the operator counts as finished (default: 500ms)', duration)
    .option('--recovery <duration>', 'Idle time allowed for repairing a wrong state (default: 5s)', duration)
    .option('--timeout <duration>', 'Limit for starting, for one step and for settling (default: 60s)', duration)
    .option('--out <dir>', "Folder for the findings' plan files and the report", 'hunt-results')
    .option('--report <file>', 'Path of the HTML report (default: report.html in the --out folder)')
    .option('--name <name>', 'Cluster name, for ps, kill and trace (default: hunt, or hunt-PID if that is taken)')
    .option('--nodes <n>', 'Number of nodes', integer, 1)
    .option('--runtime <runtime>', 'Container runtime (default: sim, or oci for an operator in pods)')
    .option('--json', 'Print the full result as JSON')
    .option('-q, --quiet', 'Do not show progress')
    .action((command: string[], options) => run(async () => (await import('../commands/hunt.js')).runHunt(options, command)))
}
