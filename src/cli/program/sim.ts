/** Options of `troupe sim`. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { CodedError } from '../../base/errors.js'
import { defaultKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { loadRecorder } from '../../manifests/helm/drivers/load.js'
import { integer, integers, type Run, repeated } from './arguments.js'
import { manifestGroup } from './flag-groups.js'

/** The flags outside `manifestGroup` that a check of manifests also uses. */
const sharedFlags = ['seed', 'seeds', 'shrink', 'json']

export function addSim(program: Command, run: Run): void {
  program
    .command('sim')
    .description('Run a deterministic simulation of a cluster in virtual time, or check your manifests in one')
    .option('--seed <seed>', 'Random seed; the same seed replays the same run', '1')
    .option('--seeds <n>', 'Run this many consecutive seeds, starting at --seed, on all cores (default: 1; for manifests 2 or 4)', integer)
    .option(
      '--scenario <name>',
      'Built-in scenario: everything, crashes, storm, store, election, race, tour, controllers or contention (default: crashes)',
    )
    .option('--scenario-file <file>', 'JavaScript module that exports your own scenario, or a system of actors as for troupe study check')
    .option(
      '--strategy <name>',
      'Search strategy. Event ordering: random, pct:D, fair-pct:D, delay:K or portfolio. swarm also varies faults and topology by seed; directed tries one fault point per run; exhaustive visits every state of a system that declares its faults, and otherwise tries every order of events that are due within 5 ms of each other',
      'random',
    )
    .option('--target <actors...>', 'With directed: actor names or roles to inject faults into')
    .option('--points <n>', 'With directed: maximum number of fault points, one of each kind first (default: 250)', integer)
    .option('--orders <n>', 'With exhaustive: maximum number of event orders (default: 1000)', integer)
    .option(
      '--depth <n>',
      'With exhaustive: number of scheduling decisions to vary (default: 12), or of steps if the system declares its faults (default: all)',
      integer,
    )
    .option('--states <n>', 'With exhaustive, if the system declares its faults: maximum number of states (default: 200000)', integer)
    .option('--coverage [file]', 'Report message and fault coverage; with a file, write it there as JSON')
    .option('--schedule <decisions>', 'Replay the scheduling decisions printed by a failed run')
    .option('--skip-faults <numbers>', "Skip the scenario's faults with these numbers, as printed by --shrink", integers)
    .option('--plan <file>', 'Fault plan (a file or inline JSON) to use instead of random faults')
    .option('--mutant <names...>', 'Enable planted bugs, to test the checkers')
    .option('--until-fail', 'Run seeds until one fails, up to --seeds')
    .option('--shrink', 'Minimize the first failure and print its faults; for manifests, shorten every story')
    .option('--json', 'Print one JSON object per run, or one for a check of manifests')
    .option('-v, --verbose', 'Print all actor logs on stderr')
    .addOption(
      new Option('--log <form>', 'Print the log of a single run, as one column per actor or as JSON lines').choices(['columns', 'ndjson']),
    )
    .option('--manifests <paths...>', 'Check these files, folders or kustomizations; - reads standard input')
    .option('--exclude <patterns...>', 'Leave out these files and folders, such as tests or "*.dev.yaml"')
    .option('--chart <chart>', 'Check this Helm chart: a folder, an archive or a reference', once)
    .option('--values <file>', 'Values file for the chart (repeatable)', repeated)
    .option('--set <key=value>', 'Value for the chart (repeatable)', repeated)
    .option('--release <name>', 'Release name for the chart (default: release-name)')
    .option('--upgrade-to <paths...>', 'Also rehearse an upgrade to these manifests, or to this chart')
    .option('--namespace <name>', 'Namespace of the release, and of objects that name none (default: default)')
    .option('--kubernetes-version <version>', `Kubernetes version: ${kubernetesVersions.join(', ')} (default: ${defaultKubernetesVersion})`)
    .option('--steps <steps>', 'Steps to run after the installation, separated by commas (default: all)', commaSeparated)
    .option('--accepted <file>', 'YAML list of findings that do not fail the check, each with an id and a reason', once)
    .option('--fail-on <rules>', 'Rules whose notes also fail the check, separated by commas', commaSeparated)
    .option('--junit <file>', 'Also write the result as JUnit XML')
    .option('--report <file>', 'Also write an HTML report')
    .action((options, command: Command) =>
      run(async () => {
        const hasManifests = (options.manifests ?? options.chart) !== undefined
        refuseUnusedFlags(command, hasManifests)
        if (hasManifests) return (await import('../commands/sim-manifests.js')).simManifests(options, loadRecorder)
        return (await import('../commands/sim.js')).sim(options)
      }),
    )
}

const commaSeparated = (text: string, earlier: string[] = []): string[] => [...earlier, ...text.split(',')]

/** Commander would keep only the last value. */
function once(text: string, earlier: string | undefined): string {
  if (earlier !== undefined) throw new InvalidArgumentError('The option can be given only once.')
  return text
}

function refuseUnusedFlags(command: Command, hasManifests: boolean): void {
  const option = command.options
    .filter((one) => command.getOptionValueSource(one.attributeName()) === 'cli' && !sharedFlags.includes(one.name()))
    .find((one) => (one.helpGroupHeading === manifestGroup) !== hasManifests)
    ?.name()
  const why = `it ${hasManifests ? 'has no effect with' : 'requires'} --manifests or --chart`
  if (option) throw new CodedError('InvalidOption', `Cannot use --${option}: ${why}`, { details: { option } })
}
