import t from 'tap'

const { assertPresent, pathsIn } = await import(new URL('../../../test/build/path-references.mjs', import.meta.url).href)
const paths = (code: string) => pathsIn('dist/src/a/b.js', code)
const computed = (extension: string) => `new URL(\`../../actors/\${name}${extension}\`, import.meta.url)`

t.strictSame(paths('new Worker(new URL("../c/d.js", import.meta.url))'), ['dist/src/c/d.js'])
t.strictSame(paths(computed('.cjs')), ['dist/actors/'])
t.strictSame(paths('const text = "new URL(name, import.meta.url)"'), [])
for (const code of [
  computed('.js'),
  'new URL(name, import.meta.url)',
  'join(import.meta.dirname, "c.js")',
  'fileURLToPath(import.meta.url)',
])
  t.throws(() => paths(code), /cannot tell which file .* in dist\/src\/a\/b\.js needs/, code)

t.doesNotThrow(() => assertPresent([{ from: 'b.js', path: 'dist/src/library/index.js' }]))
t.throws(() => assertPresent([{ from: 'b.js', path: 'dist/src/gone.js' }]), /b\.js needs dist\/src\/gone\.js/)
