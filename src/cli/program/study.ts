/** `troupe step` and the subcommands of `troupe study`. */
import { type Command, Option } from 'commander'
import { duration, integer, integers, type Run } from './arguments.js'
import { addStudySite } from './study-site.js'

export function addStudy(program: Command, run: Run): void {
  program
    .command('step')
    .description('Step through a simulation interactively: choose events, go back, fork and inspect state')
    .option('--seed <seed>', 'Random seed (default: 1)')
    .addOption(new Option('--scenario <name>', 'Built-in scenario, as in troupe sim').conflicts('scenarioFile'))
    .option('--scenario-file <file>', 'JavaScript module that exports your own scenario')
    .option('--strategy <name>', 'Order events with this strategy, as in troupe sim')
    .option('--schedule <decisions>', 'Replay the scheduling decisions printed by a failed run')
    .option('--skip-faults <numbers>', "Skip the scenario's faults with these numbers, as printed by troupe sim --shrink", integers)
    .option('--plan <file>', 'Fault plan (a file or inline JSON) to use instead of random faults')
    .option('--mutant <names...>', 'Enable planted bugs, to test the checkers')
    .option('--lesson <name>', 'Step through a lesson from troupe study list')
    .option('--fixed', 'Use the corrected version of the lesson')
    .option('--json', 'Print one JSON object per command')
    .action((options) => run(async () => (await import('../commands/step.js')).step(options)))
  const study = program.command('study').description('Study concurrency with lessons, each with a bug to cause and fix, and graded labs')
  addStudySite(study, run)
  const commands = () => import('../commands/study.js')
  study
    .command('list', { isDefault: true })
    .description('List the lessons and labs')
    .option('--json', 'Print JSON')
    .action((options) => run(async () => (await commands()).list(options)))
  study
    .command('run')
    .description('Run a lesson; exits 6 if its checker finds a violation')
    .argument('<name>', 'Lesson name')
    .option('--fixed', 'Use the corrected version of the lesson')
    .option('--seed <seed>', "Seed of the actors' random numbers (default: 1)")
    .option('--schedule <decisions>', 'Replay the scheduling decisions printed by "where" in troupe step')
    .option('--trace <file>', 'Write the trace; the extension sets the format: .ndjson, .html, .json (Perfetto), .shiviz, .mmd or .txt')
    .option('--json', 'Print JSON')
    .action((name: string, options) => run(async () => (await commands()).run(name, options)))
  study
    .command('diagram')
    .description("Print a lesson's sequence diagram in Mermaid syntax")
    .argument('<name>', 'Lesson name')
    .option('--fixed', 'Use the corrected version of the lesson')
    .option('--seed <seed>', "Seed of the actors' random numbers (default: 1)")
    .option('--schedule <decisions>', 'Replay the scheduling decisions printed by "where" in troupe step')
    .action((name: string, options) => run(async () => (await commands()).diagram(name, options)))
  study
    .command('copy')
    .description('Copy the code and the page of a lesson or a lab, to edit them')
    .argument('<name>', "Lesson or lab name, or a teacher's lab file")
    .argument('[directory]', 'Destination', '.')
    .option('--json', 'Print JSON')
    .action((name: string, directory: string, options) => run(async () => (await commands()).copy(name, directory, options)))
  study
    .command('check')
    .summary('Model-check a lesson that you edited, or any system of actors')
    .description('Model-check a lesson that you edited, or any system of actors; exits 6 with a shrunk counterexample')
    .argument('<file>', 'JavaScript module whose default export is a system')
    .addOption(
      new Option('--strategy <name>', 'random tries up to 3000 runs, and exhaustive visits every state (default: random)').choices([
        'random',
        'exhaustive',
      ]),
    )
    .option('--depth <n>', 'With exhaustive: maximum number of steps (default: all)', integer)
    .option('--states <n>', 'With exhaustive: maximum number of states (default: 200000)', integer)
    .option('--shrink', 'Reduce the counterexample to the fewest steps (default)')
    .option('--no-shrink', 'With random: print the first counterexample as it is')
    .option('--budget <time>', 'Start no new run after this time, and stop the running one 10s later', duration)
    .option('--all-steps', 'Print every step of the counterexample, without folding')
    .option('--schedule <steps>', 'Replay the run of a printed replay command, instead of searching')
    .option('--seed <seed>', "With --schedule or exhaustive: seed of the actors' random numbers (default: 1)")
    .option('--trace <file>', 'Write the trace of the counterexample; the extension sets the format, such as .html')
    .option('--json', 'Print JSON')
    .action((file: string, options) => run(async () => (await import('../commands/study-check.js')).check(file, options)))
  study
    .command('grade')
    .description('Grade the solution of a lab, or a folder of them; exits 6 if a test fails')
    .argument('<file>', 'JavaScript module, started from troupe study copy, or a folder of submissions')
    .option('--lab <lab>', "A teacher's lab file, or the name of a built-in lab; required for a folder")
    .option('--test <name>', 'Run only this test, and print no score')
    .option('--schedule <steps>', 'With --test: replay the run of a printed replay command, instead of searching')
    .option('--seed <seed>', "With --schedule: seed of the actors' random numbers (default: 1)")
    .option('--all-steps', 'Print every step of the counterexample, without folding')
    .option('--timeout <time>', 'Stop a test after this time; it earns no points (default: 5m)', duration)
    .option('--trace <file>', 'Write the trace of the shortest counterexample; the extension sets the format, such as .html')
    .option('--json', 'Print JSON')
    .action((file: string, options) => run(async () => (await import('../commands/study-grade.js')).grade(file, options)))
}
