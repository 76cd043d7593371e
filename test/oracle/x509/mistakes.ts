/** Bugs that the X.509 fuzzer must find. Each bug is planted in a copy of src/base/pki that exists only in memory. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, type PluginBuild } from 'esbuild'
import type { troupeOutcome } from './troupe.js'

/** The bug replaces the text `correct` with `wrong` in src/base/pki/`file`.ts. `family` names a group of fuzzer cases that finds the bug. */
type Mistake = readonly [family: string, file: string, correct: string, wrong: string]

export const mistakes: readonly Mistake[] = [
  ['structure', 'parse/der-reader', 'isLong && (', 'false && ('],
  ['structure', 'parse/der-reader', ' || isPadded', ''],
  ['structure', 'parse/certificate', 'nameAttributesOf(issuer)', ''],
  ['bytes', 'parse/certificate', '!sameBytes(fields.element().der, outer.algorithmIdentifier)', '!fields.element()'],
  ['bytes', 'drivers/signatures', "if (key.type === 'ecdsa') importKey(key)", ''],
  ['subjects', 'parse/distinguished-name', 'ignoreBOM: true', 'ignoreBOM: false'],
  ['subjects', 'parse/distinguished-name', '.at(-1)', '.at(0)'],
  ['validity', 'parse/der-reader', "< '50'", "< '51'"],
  ['validity', 'verify/chain', 'now <= notAfter', 'now < notAfter'],
  ['algorithms', 'verify/signature', "=== 'sha1'", "=== ''"],
  ['algorithms', 'verify/signature', 'algorithm.keyType !== key.type', 'false'],
  ['algorithms', 'verify/signature', 'exponent < 3', 'false'],
  ['usages', 'verify/chain', 'below.length - 1', 'below.length - 2'],
  ['usages', 'verify/chain', 'chain.every(allowsUsage)', 'allowsUsage(chain[0])'],
  ['usages', 'verify/chain', '!isRoot && !authority.isAuthority', 'false'],
  ['usages', 'verify/chain', ' && issuer.maySignCertificates', ''],
  ['constraints', 'verify/name-constraints', 'chain.slice(0, i)', 'chain.slice(0, Math.min(i, 1))'],
  ['constraints', 'verify/name-constraints', "domain.startsWith('.')", 'true'],
  ['constraints', 'verify/name-constraints', '(mask[i] ?? 0)', '255'],
  ['constraints', 'verify/name-constraints', 'local === exact.local && ', ''],
  ['policies', 'verify/policies', 'isSelfIssuedCa ? 0 : 1', '1'],
  ['policies', 'verify/policies', 'untilNoAny > 0', 'true'],
  ['mixed', 'parse/extensions', 'isCritical && !isHandled', 'false'],
  ['hosts', 'verify/host-name', 'pattern.toLowerCase()', 'pattern'],
  ['graphs', 'verify/chain', 'if (isInChain(issuer, chain)) continue', ''],
  ['graphs', 'verify/chain', 'rank(a) - rank(b)', '0'],
  ['graphs', 'verify/chain', 'sameBytes(der, leaf.der)', 'der.length === leaf.der.length'],
  ['requests', 'verify/signature', 'verify(key, algorithm, signed, signature)', 'true'],
]

const root = join(import.meta.dirname, '../../../..')

/** Bundles troupe.ts with the bug in place, and returns that bundle's troupeOutcome(). */
export async function plant([, file, correct, wrong]: Mistake): Promise<typeof troupeOutcome> {
  const target = join(root, 'src/base/pki', `${file}.ts`)
  const source = readFileSync(target, 'utf8')
  if (!source.includes(correct)) throw new Error(`${target} does not contain ${correct}`)
  const setup = ({ onLoad }: PluginBuild): void =>
    onLoad({ filter: /\.ts$/ }, ({ path }) => (path === target ? { contents: source.replace(correct, wrong), loader: 'ts' } : undefined))
  const { outputFiles } = await build({
    entryPoints: [join(root, 'test/oracle/x509/troupe.ts')],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'node',
    plugins: [{ name: 'mistake', setup }],
  })
  // Without a short name, every frame of a stack trace would hold the whole program.
  const program = `${outputFiles[0].text}\n//# sourceURL=mistake.js`
  return (await import(`data:text/javascript,${encodeURIComponent(program)}`)).troupeOutcome
}
