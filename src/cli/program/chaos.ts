/** Subcommands of `troupe chaos`. */

import { type Command, Option } from 'commander'
import { modelNames } from '../../faults/verdicts/histories/signatures.js'
import { clusterName, duration, integer, listed, type Run, registeredName, verboseReport } from './arguments.js'

/** The options that act on a run's result, of which --dry-run has none. */
const resultOptions = ['report', 'junit', 'histories', 'shrink', 'shrinkRuns', 'verbose']

export function addChaos(program: Command, run: Run): void {
  const chaos = program.command('chaos').description('Inject faults into a cluster and check the result')
  const commands = () => import('../commands/chaos.js')
  const single = () => import('../commands/chaos-inject.js')
  addSearch(chaos, run)
  addRun(chaos, run)
  chaos
    .command('check')
    .description('Check that a saved history of operations is linearizable; the exit code is the verdict')
    .argument('<history>', 'File with one JSON object for each invocation and completion')
    .addOption(new Option('--model <model>', 'Data type of the operations').choices(modelNames).makeOptionMandatory())
    .option('--max-steps <n>', 'Give up after this many steps of the search (default: 5000000, or 200000 after a direct verdict)', integer)
    .option('--elle <file>', 'Write a history of transactions to this file as EDN, for Elle')
    .option('--report <file>', 'Write an HTML report to this file')
    .option('--json', 'Print the result as JSON')
    .addOption(verboseReport())
    .action((history: string, options) => run(async () => (await commands()).check(options, history)))
  chaos
    .command('validate')
    .description('Check a fault plan without running it')
    .argument('<plan>', 'YAML or JSON file, or a module that exports `plan`')
    .option('--seed <seed>', "Override the plan's seed")
    .option('--json', 'Print the plan as JSON, with defaults filled in')
    .action((plan: string, options) => run(async () => (await commands()).validate(options, plan)))
  chaos
    .command('install')
    .description('Install the Chaos Mesh and ChaosPlan CRDs on a running cluster')
    .addOption(clusterName())
    .action((options) => run(async () => (await commands()).install(options)))
  chaos
    .command('inject')
    .description('Inject one fault and print its id; a lasting fault stays until it is healed')
    .argument('<fault>', 'Fault type, a YAML or JSON file with one fault, or such an object in braces')
    .argument('[parameters...]', 'NAME=VALUE, with dots for nested fields; lists and objects are written in YAML')
    .addOption(clusterName())
    .option('--timeout <time>', 'Stop waiting for a one-time fault after this long (default: 30s)', duration)
    .option('--json', 'Print JSON')
    .action((fault: string, parameters: string[], options) => run(async () => (await single()).inject(options, fault, parameters)))
  chaos
    .command('heal')
    .description('Heal all faults and stop all plans and chaos objects, even if the API server is unreachable')
    .argument('[id]', 'Heal only this fault of troupe chaos inject, and print how often it took effect')
    .addOption(clusterName())
    .option('--json', 'Print JSON')
    .action((id: string | undefined, options) =>
      run(async () => (id === undefined ? (await commands()).heal(options) : (await single()).healOne(options, id))),
    )
  chaos
    .command('list-faults')
    .description('List the fault types')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await commands()).listFaults(options)))
}

function addRun(chaos: Command, run: Run): void {
  chaos
    .command('run')
    .description('Run a fault plan while a client writes to the cluster; the exit code is the verdict')
    .argument('[plan]', 'YAML or JSON file, or a module that exports `plan`; optional with --random')
    .addOption(clusterName())
    .option('--ephemeral', 'Run on a temporary cluster')
    .option('--nodes <n>', 'With --ephemeral: number of nodes (default: 1)', integer)
    .option('--api-servers <n>', 'With --ephemeral: number of API servers (default: 1, or 2 for a plan that names apiserver-2)', integer)
    .option('--runtime <runtime>', 'With --ephemeral: container runtime (default: oci with --manifests, otherwise sim)')
    .option('--manifests <paths...>', 'With --ephemeral: files or folders to apply and wait for first')
    .option(
      '--start-timeout <time>',
      'With --ephemeral: time limit for the start (default: 60s) and for each rollout (default: 5m)',
      duration,
    )
    .option('--power-loss', 'With --ephemeral: claims of the default StorageClass can lose unsynced data')
    .option('--client-node', 'With --ephemeral: add a node for the pods that only run clients and probes')
    .option('--random', 'Generate faults from the seed, in place of the steps of the plan')
    .option('-n, --namespace <name>', 'With --random: namespace of the workloads')
    .addOption(new Option('--dry-run', 'With --random: print the plan without running it').conflicts(resultOptions))
    .option('--duration <time>', "Override the plan's duration, which --random can lengthen (default without a plan file: 30s)", duration)
    .option('--save-plan <file>', 'Write the plan to this file as JSON before it runs')
    .option('--shrink', 'Shrink a failing plan (default with --random)')
    .option('--no-shrink', 'Do not shrink a failing plan')
    .option('--shrink-runs <n>', 'Shrink a failing plan in at most this many runs (default: 20)', integer)
    .option('--histories <dir>', "Write each client's history to this folder")
    .option('--report <file>', 'Write an HTML report to this file')
    .option('--junit <file>', 'Write a JUnit XML report to this file')
    .option('--seed <seed>', "Override the plan's seed (default with --random: a new one)")
    .option('--json', 'Print the full result as JSON')
    .addOption(verboseReport())
    .action((plan: string | undefined, options) => run(async () => (await import('../commands/chaos-run.js')).run(options, plan)))
}

function addSearch(chaos: Command, run: Run): void {
  chaos
    .command('search')
    .description(
      "Try faults until one causes a failure: on your application, or else on Troupe's actors, both simulated and live. The search starts temporary clusters, unless you name a running one. Exits 6 on a failure",
    )
    .summary('Try faults until one causes a failure')
    .argument('[plan]', "YAML or JSON file, or a module that exports `plan`, with your application's probes and clients")
    .option('--manifests <paths...>', 'Files or folders with your application')
    .option(
      '--budget <time>',
      'Search for this long, and stop the running tries 10s later (default: 2m with --manifests or --name, otherwise until the required work is done)',
      duration,
    )
    .option('--seed <seed>', 'Random seed (default: a new one)')
    .option(
      '--faults <list>',
      'Fault types, or the groups default, operations, file-damage and actors. no-NAME leaves one out (default: default, or actors without --manifests and --name)',
      (text: string, earlier: readonly string[] = []) => listed(text, earlier),
    )
    .option('-n, --namespace <name>', 'Namespace of the workloads (default: those of the manifests, probes and clients)')
    .option('--duration <time>', "Shortest duration of a try (default: the plan's, or 30s for faults of pods)", duration)
    .addOption(
      new Option('--dry-run', 'List the plans without running them').conflicts([
        ...resultOptions,
        'savePlan',
        'allowPartial',
        'deleteData',
        'jobs',
        'resume',
      ]),
    )
    .option('--allow-partial', 'Exit with 0 even if some strong faults or simulated runs are missing')
    // TROUPE_CLUSTER is no default here, because the faults of a search can destroy a cluster's data.
    .addOption(
      new Option('--name <name>', 'Search this running cluster instead of temporary ones')
        .argParser(registeredName)
        .conflicts(['runtime', 'nodes', 'apiServers', 'powerLoss']),
    )
    .option('--delete-data', 'With --name: before each try, delete the objects of --manifests and their claims, and apply them again')
    .option('--runtime <runtime>', 'Container runtime (default: oci with --manifests, otherwise sim)')
    .option('--nodes <n>', 'Number of nodes (default: 3)', integer)
    .option('--api-servers <n>', 'Number of API servers (default: 2 for faults of actors, otherwise 1)', integer)
    .option('--start-timeout <time>', 'Time limit for the start (default: 60s) and for each rollout (default: 5m)', duration)
    .option('--power-loss', 'Claims of the default StorageClass can lose unsynced data (default: if possible)')
    .option('--no-power-loss', 'Keep the usual default StorageClass, and let the search pass without a power loss')
    .option('--report <file>', 'Write an HTML report to this file')
    .option('--junit <file>', 'Write a JUnit XML report to this file')
    .option('--histories <dir>', "Write each client's history to this folder")
    .option('--save-plan <file>', 'Write the plan of the reported try to this file as JSON')
    .option('--json', 'Print the full result as JSON')
    .addOption(verboseReport())
    .option('--jobs <n>', 'Number of tries at once with --manifests, or else of simulated runs (default: by cores and memory)', integer)
    .option('--shard <i/n>', 'With --seed: try only the Ith of N parts of the plans')
    .option('--resume <file>', 'Save the progress to this file, and continue the search if the file exists')
    .option('--shrink', 'Shrink a failing plan (default)')
    .option('--no-shrink', 'Do not shrink a failing plan')
    .option('--shrink-runs <n>', 'Shrink a failing plan in at most this many runs (default: 20, or a minute of simulated runs)', integer)
    .action((plan: string | undefined, options) => run(async () => (await import('../commands/chaos-search.js')).search(options, plan)))
}
