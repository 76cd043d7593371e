/** Options of `troupe sim`. */
import { type Command, Option } from 'commander'
import { integer, integers, type Run } from './arguments.js'

export function addSim(program: Command, run: Run): void {
  program
    .command('sim')
    .description('Run a deterministic simulation of a cluster in virtual time; exits 6 on a failure')
    .option('--seed <seed>', 'Random seed; the same seed replays the same run', '1')
    .option('--seeds <n>', 'Run this many consecutive seeds, starting at --seed, on all cores (default: 1)', integer)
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
    .option('--shrink', 'Minimize the first failure and print its faults')
    .option('--no-shrink', 'Print the first failure as it is (default)')
    .option('--json', 'Print one JSON object per run')
    .option('-v, --verbose', "Print the whole report. A single run also prints its actors' logs on stderr")
    .addOption(
      new Option('--log <form>', 'Print the log of a single run, as one column per actor or as JSON lines').choices(['columns', 'ndjson']),
    )
    .action((options) => run(async () => (await import('../commands/sim.js')).sim(options)))
}
