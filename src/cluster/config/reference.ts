/** Generates docs/reference/flags.md from the flag tables in src/flags. */
import { flagCatalog } from '../../flags/catalog.js'
import type { Component, SupportedFlag } from '../../flags/flag.js'

const commandLine = {
  kubeApiServer: '--kube-apiserver-arg',
  kubeControllerManager: '--kube-controller-manager-arg',
  kubeScheduler: '--kube-scheduler-arg',
  kubelet: '--kubelet-arg',
  kubeProxy: '--kube-proxy-arg',
} as const

export function flagsPage(): string {
  const parts = (Object.keys(flagCatalog) as (keyof typeof flagCatalog)[]).map((option) => section(option, flagCatalog[option]))
  return `# Component flags

[Configuration](configuration.md) shows how to pass these flags. This page is generated from src/flags/.

Each upstream flag is supported, accepted with one fixed value, or rejected with a reason. An unknown flag is rejected with a
suggestion. A duration uses Go's syntax (\`1m30s\`), a list is \`a,b\`, a map \`a=1,b=2\`, a
file is a path.

${parts.join('\n')}`
}

function section(option: keyof typeof flagCatalog, { name, acts, agrees, refused }: Component): string {
  const rows = Object.entries(acts)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([flag, one]) => `| \`${flag}\` | ${one.form} | ${cell(one)} | ${one.means.replaceAll('|', '\\|')} |`)
  const fixedRows = Object.entries(agrees).map(([flag, { value, because }]) => `| \`${flag}\` | \`${value}\` | ${because} |`)
  const reasons = new Map<string, string[]>()
  for (const [flag, because] of Object.entries(refused)) reasons.set(because, [...(reasons.get(because) ?? []), flag])
  const refusals = [...reasons].map(([because, flags]) => `- ${because}: ${flags.map((flag) => `\`${flag}\``).join(', ')}`)
  const table = (head: string, lines: readonly string[]): string =>
    `| ${head} |\n|${head
      .split('|')
      .map(() => '---')
      .join('|')}|\n${lines.join('\n')}\n`
  return [
    `## ${name}\n`,
    `Command line: \`${commandLine[option]} NAME=VALUE\`. Library option and configuration field: \`${option}\`.\n`,
    table('Flag | Type | Default | Meaning', rows),
    ...(fixedRows.length > 0 ? ['Accepted with one value:\n', table('Flag | Value | Reason', fixedRows)] : []),
    `Not supported:\n\n${refusals.join('\n')}\n`,
  ].join('\n')
}

function cell({ standard, oneOf }: SupportedFlag): string {
  return [standard === '' ? 'none' : standard, ...(oneOf ? [`values: ${oneOf.join(', ')}`] : [])].join('; ')
}
