/** Finds every place where the benchmark can change one line of the source, and draws a seeded sample of them. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { alternate, grouped } from '../../../src/base/lists.js'
import { assertingNodesIn, exportedHelpersIn, ts } from './assertions.js'

const { SyntaxKind } = ts

/**
 * The files to mutate, by area. The excluded files of the store only inject faults or observe it. Those of the scheduler observe it, call
 * extenders or need an alpha feature gate. Those of the kubelet serve real runtimes, files, plugins, streams and metrics.
 */
const areas = {
  raft: /^src\/store\/raft\//,
  store: /^src\/store\/(?!raft\/|etcd\/|faults\/|raft-probe|raft-history|instruments|replica-status)/,
  writes:
    /^src\/kubernetes\/apiserver\/(resource\/(commit|create|update|delete|delete-collection|patch|put|distinct-versions|fencing|reset-fence)|subresources\/(binding|eviction)|pipeline\/stale-refusals)\.ts/,
  watches: /^src\/kubernetes\/apiserver\/(resource\/(watch|read|progress|compaction)\.ts|watch-cache\/)/,
  allocation: /^src\/kubernetes\/apiserver\/(allocation\/(service-allocation|allocation|addresses)|admission\/resource-quota)\.ts/,
  informers: /^src\/kubernetes\/client\/(informer|reflector|indexer|consistency|kept-watches|workqueue|key-timers)\.ts/,
  framework: /^src\/kubernetes\/controllers\/framework\/[\w-]+\.ts/,
  binder: /^src\/kubernetes\/controllers\/persistentvolume-binder\//,
  workloads: /^src\/kubernetes\/controllers\/(deployment|replicaset|statefulset|daemonset|job|cronjob)\//,
  scheduler: /^src\/kubernetes\/scheduler\/(?!extenders\/|metrics|explanations|.*(gang|group-|topology-placement))/,
  kubelet:
    /^src\/kubernetes\/node\/kubelet\/(actor|admission|pod-(manager|worker|state|lifecycle|actions|adoption|resumption|probes)|container-lifecycle|sandbox|resize|status|status-sync|node-status|node-registration)\.ts/,
}

const boundaries = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' }
/** A change inside these calls cannot alter what a cluster does. */
const isLogging = (node) => ts.isCallExpression(node) && /^([\w.#?]+\.)?log\.\w+$/.test(node.expression.getText())

function conditionOf(node) {
  if (ts.isIfStatement(node) || ts.isWhileStatement(node)) return node.expression
  return ts.isConditionalExpression(node) ? node.condition : undefined
}

/** Yields [operator, the expression to replace, its replacement] for one node. `$0` stands for the expression. */
export function* changesAt(node) {
  const condition = conditionOf(node)
  if (condition) {
    yield ['negated condition', condition, '!$0']
    if (!ts.isWhileStatement(node)) yield ['dropped condition', condition, 'true']
  }
  if (ts.isBinaryExpression(node)) {
    const [left, operator, right] = [node.left.getText(), node.operatorToken.getText(), node.right.getText()]
    if (operator === '&&' || operator === '||') for (const kept of [left, right]) yield ['dropped condition', node, kept]
    if (operator in boundaries) yield ['boundary', node, `${left} ${boundaries[operator]} ${right}`]
    if ((operator === '+' || operator === '-') && right === '1') yield ['boundary', node, left]
  }
  if (!ts.isExpressionStatement(node)) return
  const { expression } = node
  if (ts.isAwaitExpression(expression)) yield ['dropped await', expression, expression.expression.getText()]
  const call = ts.isAwaitExpression(expression) ? expression.expression : expression
  if (ts.isCallExpression(call) && !isLogging(call) && call.expression.kind !== SyntaxKind.SuperKeyword)
    yield ['dropped call', expression, 'undefined']
}

const digest = (...parts) => createHash('sha256').update(JSON.stringify(parts)).digest('hex')
export const oneLine = (text) => text.replace(/\s+/g, ' ')

const parse = (root, file) => ts.createSourceFile(file, readFileSync(join(root, file), 'utf8'), ts.ScriptTarget.Latest, true)

/** `changesOf` lists the mutations of one syntax node. */
export const sitesIn = (root, file, changesOf) => sitesOf({ file, source: parse(root, file), asserting: new Set() }, changesOf)

/** The nodes in `asserting` have no sites. */
export function sitesOf({ file, source, asserting }, changesOf = changesAt) {
  /** The nodes with each text, in source order. A patch identifies one of several equal expressions by its position in this list. */
  const positions = new Map()
  const changes = []
  const visit = (node, isLogged) => {
    const text = oneLine(node.getText())
    if (ts.isExpression(node) || ts.isIdentifier(node) || ts.isBlock(node)) positions.set(text, [...(positions.get(text) ?? []), node])
    if (!isLogged && !asserting.has(node)) changes.push(...changesOf(node))
    node.forEachChild((child) => visit(child, isLogged || isLogging(node)))
  }
  visit(source, false)
  return changes.map(([operator, node, replace]) => {
    const find = node.getText()
    const equal = positions.get(oneLine(find))
    const occurrence = equal.indexOf(node) + 1
    // A new assertion must not give a site the id, and so the label, of another.
    const ordinal = equal.filter((one) => !asserting.has(one)).indexOf(node) + 1
    const id = digest(file, oneLine(find), ordinal, oneLine(replace)).slice(0, 8)
    const line = source.getLineAndCharacterOfPosition(node.getStart()).line + 1
    const span = [node.getStart(), node.end]
    return { id, operator, file, line, span, find, occurrence, replace }
  })
}

/** The files that the simulator loads from its patched copy of the components. */
async function simulatedFiles(root) {
  const options = { bundle: true, packages: 'external', platform: 'node', format: 'esm', logLevel: 'silent', write: false, metafile: true }
  const { metafile } = await build({ ...options, absWorkingDir: root, entryPoints: ['src/cluster/sim/mutants/components.ts'] })
  return Object.keys(metafile.inputs).sort()
}

/** Sorts sites in a seeded order. A site's rank depends only on its id and the seed, so adding other sites does not reorder the rest. */
export const shuffled = (sites, seed) =>
  sites.map((site) => ({ ...site, rank: digest(seed, site.id) })).sort((a, b) => (a.rank < b.rank ? -1 : 1))

/** Returns the files of the areas, each with its syntax tree and the nodes that serve only assertions. */
export async function parseAreas(root) {
  const files = (await simulatedFiles(root)).filter((file) => file.endsWith('.ts'))
  const asserts = (file) => readFileSync(join(root, file), 'utf8').includes('assert(')
  const helpers = files.filter(asserts).flatMap((file) => exportedHelpersIn(parse(root, file)))
  return Object.entries(areas).flatMap(([area, pattern]) =>
    files
      .filter((file) => pattern.test(file))
      .map((file) => {
        const source = parse(root, file)
        return { area, file, source, asserting: assertingNodesIn(source, helpers) }
      }),
  )
}

/** Returns all sites in the seed's order, which takes one from each area in turn. */
export async function drawSites(root, seed) {
  const sites = (await parseAreas(root)).flatMap((parsed) => sitesOf(parsed).map((site) => ({ ...site, area: parsed.area })))
  return alternate([...grouped(sites, ({ area }) => area).values()].map((ofArea) => shuffled(ofArea, seed)))
}
