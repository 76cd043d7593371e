/** The first page of the help, which has only the commands that a newcomer needs. `troupe help --all` lists every command. */
import { type Command, Help } from 'commander'

const firstExamples: readonly (readonly [command: string, comment: string])[] = [
  ['troupe start', 'Start a cluster for kubectl'],
  ['docker save app:v1 | troupe image import -', 'Let it run a local image'],
  ['troupe check ./chart -f production.yaml', 'Check a chart or manifests'],
  ['troupe chaos search', 'Search for bugs under faults'],
]

export const firstCommands: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Run a cluster:': {
    start: 'Start a cluster in the background, and point kubectl at it',
    stop: 'Stop the cluster, and keep its data',
    delete: 'Delete the cluster, its data and its kubectl context',
    status: "Show the cluster's state, its problems and the URLs of its Services",
    image: 'Import, pull and list container images',
    doctor: 'Check this machine, and print a fix for each problem',
  },
  'Look inside it:': {
    ps: 'List its components, called actors, with their restarts',
    why: 'Explain why an object is stuck, or what changed it',
    dashboard: 'Watch it in a browser',
  },
  'Find bugs:': {
    check: 'Rehearse rollouts, drains and outages on manifests or a chart',
    chaos: 'Inject faults into the cluster or your application',
    hunt: 'Test an operator under crashes, stale caches and API errors',
    study: 'Learn concurrency from lessons and graded labs',
  },
}

function firstPage(program: Command): string {
  const width = Math.max(...firstExamples.map(([command]) => command.length))
  const sections = [
    ['Troupe runs a Kubernetes cluster whose components you can kill.'],
    ['Examples:', ...firstExamples.map(([command, comment]) => `  ${command.padEnd(width)}  # ${comment}`)],
    ...Object.entries(firstCommands).map(([heading, commands]) => [
      heading,
      ...Object.entries(commands).map(([name, summary]) => `  ${name.padEnd(11)}${summary}`),
    ]),
    [`Usage: troupe ${program.usage()}`, '"troupe help COMMAND" shows its flags. "troupe help --all" lists all commands.'],
  ]
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`
}

/** Adds `troupe help`, and the short first page. Call it after adding all other commands, which would otherwise inherit that page. */
export function addHelp(program: Command): void {
  program.helpCommand(false)
  program
    .command('help')
    .description('Show help for a command')
    .argument('[command...]', 'Command, such as "start" or "chaos search"')
    .option('-a, --all', 'List all commands, or all flags of the command')
    .action((names: string[], { all = false }) => {
      const command = names.reduce(
        (parent: Command, name) =>
          parent.commands.find((one) => [one.name(), ...one.aliases()].includes(name)) ??
          program.error(`error: unknown command '${names.join(' ')}'`),
        program,
      )
      if (all) command.configureHelp({ ...command.configureHelp(), formatHelp: Help.prototype.formatHelp })
      command.help()
    })
  program.configureHelp({ formatHelp: firstPage })
}
