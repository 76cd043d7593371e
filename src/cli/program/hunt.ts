/** `troupe hunt`. */

import { type Command, Option } from 'commander'
import { harms, huntFaults } from '../../finders/hunt/types.js'
import { collected, duration, integer, type Run, repeated, verboseReport, wordsOf } from './arguments.js'
import { takeTrailingCommand } from './trailing-command.js'

export function addHunt(program: Command, run: Run): void {
  const hunt = program
    .command('hunt')
    .description('Find bugs in an unmodified operator by injecting faults; the exit code is the verdict')
    .usage('[options] [-- <command...>]')
    .argument('[command...]', 'The operator. It gets $KUBECONFIG; {kubeconfig} in an argument is replaced by the same path')
    .option('--project <dir>', 'Kubebuilder project that supplies the CRDs and the sample (default: the current folder)')
    .option('--manifests <paths...>', 'Files or folders to apply first, such as CRDs', collected, [])
    .option('--chart <path>', 'Helm chart with the operator, which then runs in its own pods')
    .option('-f, --values <file>', 'Values file for the chart (repeatable)', repeated)
    .option('--set <key=value>', 'Value for the chart (repeatable)', repeated)
    .option('-n, --namespace <name>', "Namespace of the chart's release")
    .option('--deployment <namespace/name>', "The operator's Deployment in the chart or manifests")
    .option('--image <file>', 'Image archive to import first (repeatable)', repeated)
    .option('--in-cluster', "Give the command a pod's environment, with /var/run/secrets")
    .option('--stand-ins <file>', 'Replies and commands that answer for the ports and exec of simulated pods')
    .option('--replicas <n>', "Number of operator processes (default: 1, or the Deployment's)", integer)
    .option('--install-timeout <duration>', 'Limit for installing the chart or Deployment (default: 5m)', duration)
    .option('--sample <file>', 'Resource to create, change, delete and create again, instead of a workload')
    .option('--explore', "Also test changes to the sample that are generated from its CRD's schema")
    .option('--field <path>', 'Explore only this field and those below it (repeatable)', repeated)
    .option('--workload <file>', 'YAML list of apply, patch, delete and wait steps')
    .addOption(new Option('--workload-command <command>', 'Shell command to run as the workload').conflicts('workload'))
    .option('--service-account <name>', 'Run the operator as this [NAMESPACE/]NAME instead of with all permissions')
    .option('--faults <list>', `Faults to inject (default: ${huntFaults.join(', ')})`, wordsOf(huntFaults))
    .option('--ignore <rule>', 'Kind or Kind:field.path to leave out of comparisons (repeatable)', collected, [])
    .option('--allow-drift <rule>', 'Kind, Kind/NAME or Kind:field.path that the operator need not repair (repeatable)', repeated)
    .option(
      '--service <command>',
      'Shell command that starts a mock of an outside HTTP service on {port}; the operator gets its address as {service} and $SERVICE_URL',
    )
    .option('--check <command>', 'Shell command that prints or checks state outside the API')
    .option('--reset <command>', 'Shell command that clears state outside the API before each run')
    .addOption(new Option('--random [runs]', 'Test random combinations of two to four faults instead').preset('50').argParser(integer))
    .option('--seed <n>', 'Seed for --random (default: 1)', integer)
    .option('--no-shrink', 'Do not reduce findings')
    .option('--shrink', 'Reduce findings to the fewest faults and changes (default)')
    .option('--whole-runs', 'Run the whole workload for every point, instead of only the faulted change')
    .option(
      '--jobs <n>',
      'Number of clusters that test points at once; {job} in a command is its number (default: by cores and memory)',
      integer,
    )
    .option('--shard <i/n>', 'Test only the Ith of N parts of the points')
    .addOption(
      new Option('--learn-only', 'Only make the runs without faults, and save them in the --out folder for shards to reuse').conflicts([
        'report',
        'junit',
      ]),
    )
    .option('--resume', 'Continue the hunt whose hunt-result.json is in the --out folder')
    .option('--plan <file>', "Run only this plan: a finding's plan file or a chaos plan")
    .option('--budget <duration>', 'Start no new point after this time, and stop the running ones 10s later', duration)
    .option('--allow-partial', 'With --budget, exit with 0 if the points that were tested show no failure')
    .option('--accepted <file>', 'YAML list of findings that do not fail the hunt, each with an id and a reason')
    .addOption(new Option('--fail-on <harm>', 'The mildest harm that fails the hunt (default: unrepaired-edit)').choices(harms))
    .option('--settle <duration>', 'Idle time after which the operator counts as finished (default: 500ms)', duration)
    .option('--recovery <duration>', 'Idle time allowed for repairing a wrong state (default: 5s)', duration)
    .option(
      '--repair-timeout <duration>',
      'Further time for a repair on a timer (default: 75s, within 2 to 30 times --recovery; up to 330s if a restart repairs the state)',
      duration,
    )
    .option('--timeout <duration>', 'Limit for starting, for one step and for settling (default: 60s)', duration)
    .option('--start-timeout <duration>', "Limit for the cluster's start", duration)
    .option('--reset-timeout <duration>', 'Limit for resetting the cluster, and for --reset (default: 60s)', duration)
    .option('--out <dir>', "Folder for the failures' plan files, the report and hunt-result.json", 'hunt-results')
    .option('--report <file>', 'Path of the HTML report (default: report.html, or replay.html with --plan, in the --out folder)')
    .option('--junit <file>', 'Also write the result as JUnit XML')
    .option('--name <name>', 'Cluster name, for ps, kill and trace (default: hunt, or hunt-PID if that is taken)')
    .option('--nodes <n>', 'Number of nodes (default: 1, or as many as anti-affinity needs)', integer)
    .option(
      '--runtime <runtime>',
      'Container runtime of the pods that the operator creates. Unlike in troupe up, the default is sim, whose pods run nothing',
    )
    .option('--json', 'Print the full result as JSON')
    .addOption(verboseReport())
    .option('-q, --quiet', 'Do not show progress')
    .action((command: string[], options) => run(async () => (await import('../commands/hunt.js')).runHunt(options, command)))
  takeTrailingCommand(hunt)
}
