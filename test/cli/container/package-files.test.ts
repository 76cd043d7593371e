import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import t from 'tap'
import { contentHash } from '../../../src/cli/container/image.js'
import { nativeBuildFor } from '../../../src/cli/container/native-build.js'
import { nativePackageFiles, packageFiles } from '../../../src/cli/container/package-files.js'
import { noLinks } from '../../support/platform.js'

/** Outside the checkout, whose own node_modules would be found. */
function scratch(t): string {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-layouts-'))
  t.teardown(() => rmSync(directory, { recursive: true }))
  return directory
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** A package whose export is its id, followed by those of its dependencies. */
function addPackage(directory: string, id: string, needs: string[] = [], more = {}): string {
  const dependencies = Object.fromEntries(needs.map((name) => [name, '*']))
  const main = id === 'troupe' ? 'dist/src/library/index.js' : 'index.js'
  write(join(directory, 'package.json'), JSON.stringify({ name: id, dependencies, exports: `./${main}`, ...more }))
  write(join(directory, main), `module.exports = ['${id}', ${needs.map((name) => `require('${name}')`)}]`)
  if (id === 'troupe')
    for (const file of ['dist/actors/a.cjs', 'dist/actors/a.cjs.code', 'dist/test/a.js', 'src/a.ts']) write(join(directory, file), '')
  return directory
}

function link(from: string, name: string, to: string): void {
  mkdirSync(dirname(join(from, name)), { recursive: true })
  symlinkSync(to, join(from, name), 'junction')
}

const native = { optionalDependencies: { native: '*' } }

/** Each returns the directory of Troupe, which needs @s/a and b@1. @s/a needs b@2, and both versions of b need c. */
const layouts = {
  hoisted(root: string, troupe = join(root, 'node_modules/troupe')) {
    const modules = join(root, 'node_modules')
    addPackage(join(modules, '@s/a'), 'a', ['b'], native)
    addPackage(join(modules, '@s/a/node_modules/b'), 'b2', ['c'])
    addPackage(join(modules, 'b'), 'b1', ['c'])
    for (const name of ['c', 'native', 'unrelated']) addPackage(join(modules, name), name)
    write(join(modules, 'c/build/c.node'), '')
    return addPackage(troupe, 'troupe', ['@s/a', 'b'])
  },
  checkout: (root: string) => layouts.hoisted(root, root),
  pnpm(root: string) {
    const modulesOf = (id: string) => join(root, 'node_modules/.pnpm', id, 'node_modules')
    const add = (id: string, name: string, needs = {}) => {
      for (const [other, path] of Object.entries(needs)) link(modulesOf(id), other, path)
      return addPackage(join(modulesOf(id), name), id, Object.keys(needs), id === 'a' ? native : {})
    }
    const c = add('c', 'c')
    link(
      join(root, 'node_modules'),
      'troupe',
      add('troupe', 'troupe', { '@s/a': add('a', '@s/a', { b: add('b2', 'b', { c }) }), b: add('b1', 'b', { c }) }),
    )
    return join(root, 'node_modules/troupe')
  },
}

t.test('every way of installing gives the same image, in which each package finds its own dependencies', { skip: noLinks() }, async (t) => {
  const root = scratch(t)
  const lists = Object.entries(layouts).map(([name, create]) => packageFiles(create(join(root, name))))
  t.equal(new Set(lists.map((files) => contentHash(files, ''))).size, 1)
  for (const [target, source] of lists[2]) cpSync(source, join(root, 'image', target))
  const loaded = execFileSync(process.execPath, ['-p', 'JSON.stringify(require("./dist/src/library/index.js"))'], {
    cwd: join(root, 'image'),
  })
  t.same(JSON.parse(loaded), ['troupe', ['a', ['b2', ['c']]], ['b1', ['c']]])
  t.same(
    [...lists[1].keys()].filter((path) => /native|unrelated|\.node$|\.code$|^src|test/.test(path)),
    [],
  )
})

t.test("the tag follows the code and the base image, and not the host's code cache", async (t) => {
  const root = layouts.checkout(scratch(t))
  const hash = (base = '') => contentHash(packageFiles(root), base)
  const before = hash()
  for (const name of ['a.cjs.code', 'a.cjs.code.gz']) write(join(root, 'dist/actors', name), 'another Node')
  t.equal(hash(), before)
  t.not(hash('sha256:1'), before)
  write(join(root, 'node_modules/c/index.js'), 'changed')
  t.not(hash(), before)
})

t.test('a missing dependency is named', async (t) => {
  t.throws(() => packageFiles(addPackage(scratch(t), 'troupe', ['absent'])), {
    code: 'RuntimeUnavailable',
    message: /"absent", which troupe needs/,
  })
})

t.test("koffi gets the build for the engine's platform, which is the installed one if its version matches", async (t) => {
  const root = layouts.checkout(scratch(t))
  const buildFor = (platform: string) => nativeBuildFor(packageFiles(root), platform)
  t.equal(buildFor('linux/amd64'), undefined, 'koffi was left out of the install')
  const name = '@koromix/koffi-linux-x64'
  for (const one of ['koffi', name]) addPackage(join(root, 'node_modules', one), one, [], { version: '3.0.1' })
  write(join(root, 'node_modules', name, 'koffi.node'), '')
  t.ok((await buildFor('linux/amd64').files()).has(`node_modules/${name}/koffi.node`))
  t.equal(buildFor('linux/arm64').id, '@koromix/koffi-linux-arm64@3.0.1')
  t.equal(nativePackageFiles(name, '3.0.2', root), undefined)
})
