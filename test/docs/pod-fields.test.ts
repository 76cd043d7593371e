/** The tables in docs/reference/pod-fields.md and process-and-sim.md are generated from the kubelet's data. UPDATE=1 rewrites them. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { groupVersions } from '../../src/kubernetes/api/generated/group-versions.js'
import { tables } from '../../src/kubernetes/api/generated/tables.js'
import { SchemaTable } from '../../src/kubernetes/api/schema/table.js'
import { fieldSupport, type Support } from '../../src/kubernetes/node/kubelet/pod-fields.js'
import { featuresOf as ociFeatures } from '../../src/kubernetes/node/runtime/drivers/oci/info.js'
import { featuresOf as processFeatures } from '../../src/kubernetes/node/runtime/drivers/process/features.js'
import { imageTable } from '../../src/kubernetes/node/runtime/images.js'
import type { Loose } from '../support/resource-harness.js'

/** AppArmor support is read from the machine, so it is set here. */
const oci = (host) => ({ ...ociFeatures({ controllers: [], podRanges: host.uidCount > 1 ? [{}] : [], ...host }), appArmor: !host.rootless })

/** Each runtime's features on ever better hosts. A cell names the first host that has the feature. */
const ociHosts = {
  yes: oci({ rootless: true, uidCount: 1 } as Loose),
  subuids: oci({ rootless: true, uidCount: 65_537 } as Loose),
  cgroups: oci({ rootless: true, uidCount: 65_537, controllers: ['cpu'] } as Loose),
  root: oci({ rootless: false, uidCount: 2 ** 32 - 1, controllers: ['cpu'] } as Loose),
}
const processHosts = {
  yes: processFeatures({ name: 'plain' } as Loose, false),
  namespaces: processFeatures({ name: 'ns' } as Loose, false),
  root: processFeatures({ name: 'ns', users: true } as Loose, false),
  cgroups: processFeatures({ name: 'ns', users: true } as Loose, true),
}

function cell(hosts: Loose, feature: string, otherwise: string): string {
  const names = Object.keys(hosts)
  const needed = names[names.findLastIndex((name) => hosts[name][feature] !== true) + 1]
  if (needed === undefined || needed === 'yes') return needed ?? otherwise
  return otherwise === 'warning' ? `with ${needed}` : `with ${needed}, else ${otherwise}`
}

function rowsOf([field, support]: [string, Support]): string[][] {
  if (typeof support === 'string') return [[`\`${field}\``, 'yes', 'yes', support === 'runtime' ? 'simulated' : 'yes']]
  return support.map(({ feature, security, values }) => [
    `\`${field}\`${values ? ` (${values})` : ''}`,
    cell(ociHosts, feature, security ? 'refused' : 'warning'),
    cell(processHosts, feature, 'warning'),
    'simulated',
  ])
}

/** Merges the rows that differ only in their first cell. */
function grouped(rows: string[][]): string[][] {
  const groups = new Map<string, string[]>()
  for (const [name, ...cells] of rows) {
    const key = cells.join('|')
    const group = groups.get(key)
    if (group) group[0] += `, ${name}`
    else groups.set(key, [name, ...cells])
  }
  return [...groups.values()]
}

const line = (cells: string[]) => `| ${cells.join(' | ')} |\n`
const table = (head: string[], rows: string[][]) => `${line(head)}|${'---|'.repeat(head.length)}\n${grouped(rows).map(line).join('')}`

/** Replaces the first table after each heading. */
function checkPage(name: string, generated: string[][]): void {
  const path = new URL(`../../../docs/reference/${name}`, import.meta.url)
  let text = readFileSync(path, 'utf8')
  for (const [heading, rows] of generated) {
    const section = new RegExp(`(# ${heading}\\n[^|]*)(?:\\|.*\\n)+`)
    t.match(text, section, `${name} has a table for ${heading}`)
    text = text.replace(section, (_, before) => before + rows)
  }
  if (process.env['UPDATE']) writeFileSync(path, text)
  t.equal(readFileSync(path, 'utf8'), text, `${name} is current (UPDATE=1 rewrites it)`)
}

const schemas = new SchemaTable(tables, groupVersions)
for (const [type, fields] of Object.entries(fieldSupport)) {
  const types = type === 'Container' ? [type, 'EphemeralContainer'] : [type]
  const inSchema = new Set(types.flatMap((each) => [...schemas.object(`io.k8s.api.core.v1.${each}`).fields.keys()]))
  t.same(Object.keys(fields).sort(), [...inSchema].sort(), `every field of ${type} is classified`)
}

/** Related types share a table, which lists a field that they have in common once. */
const sections = {
  'Pods and containers': ['PodSpec', 'Container'],
  'Security contexts': ['PodSecurityContext', 'SecurityContext'],
  'Volume mounts': ['VolumeMount'],
}
t.same(Object.values(sections).flat().sort(), Object.keys(fieldSupport).sort(), 'every type has a section')

checkPage(
  'pod-fields.md',
  Object.entries(sections).map(([heading, types]) => {
    const rows = types.flatMap((type) => Object.entries(fieldSupport[type]).flatMap(rowsOf)).sort()
    const distinct = [...new Map(rows.map((row) => [row[0], row])).values()]
    t.same(distinct.map(line), [...new Set(rows.map(line))], `${heading}: fields of one name have the same support`)
    return [heading, table(['Field', '`oci`', '`process`', '`sim`'], distinct)]
  }),
)
checkPage('process-and-sim.md', [
  [
    'Stand-in images',
    table(
      ['Image', 'What runs'],
      imageTable.map(({ names, about }) => [`\`${names.join('`, `')}\``, about]),
    ),
  ],
])
