/** Subcommands of `troupe trace`. */
import { type Command, Option } from 'commander'
import { duration, integer, integers, type Run, registeredName, wordsOf } from './arguments.js'

export function addTrace(program: Command, run: Run): void {
  const trace = program.command('trace').description('Record and compare the messages between actors')
  trace
    .command('export')
    .description('Export a trace of a simulation (--seed), a running cluster (--name) or a trace file (--input)')
    .addOption(
      new Option('--format <format>', 'Output format')
        .choices(['ndjson', 'html', 'perfetto', 'shiviz', 'mermaid', 'columns'])
        .default('ndjson'),
    )
    .option('--seed <seed>', 'Simulate this seed and record it')
    .option('--scenario <name>', 'With --seed: built-in scenario, as in troupe sim')
    .option('--scenario-file <file>', 'Simulate your own scenario or actor system (default seed: 1)')
    .option('--plan <file>', 'With --seed: fault plan (a file or inline JSON), as in troupe sim')
    .option('--mutant <names...>', 'With --seed: enable planted bugs, as in troupe sim')
    .option('--strategy <name>', 'With --seed: search strategy, as in troupe sim')
    .option('--schedule <decisions>', 'With --seed: replay the scheduling decisions printed by a failed run')
    .option('--skip-faults <numbers>', "Skip the scenario's faults with these numbers, as printed by troupe sim --shrink", integers)
    .option('--input <file>', 'Read a trace exported as ndjson')
    .option('--name <name>', 'Record the running cluster with this name', registeredName)
    .addOption(new Option('--duration <time>', 'With --name: recording time').argParser(duration).default(5_000, '5s'))
    .option('-o, --output <file>', 'Output file (default: stdout)')
    .option('--compare <file>', 'With html: second trace to compare with, a file or seed:S')
    .option('--lines <n>', 'With mermaid: maximum number of arrows and notes (default: 200)', integer)
    .action((options) => run(async () => (await import('../commands/trace.js')).exportTrace(options)))
  trace
    .command('diff')
    .description('Show the first difference between two traces; exits 1 if they differ')
    .argument('<a>', 'Trace file, or seed:S')
    .argument('<b>', 'Trace file, or seed:S')
    .option(
      '--ignore <fields>',
      'Fields to ignore, separated by commas: at, clock, detail, id',
      wordsOf(['at', 'clock', 'detail', 'id']),
      [],
    )
    .option('--json', 'Print JSON')
    .action((a: string, b: string, options) => run(async () => (await import('../commands/trace.js')).diffTraces(a, b, options)))
}
