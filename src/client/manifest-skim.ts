/** Counts the objects of manifests before they are parsed, so that an input with too many is refused at once. */
import { YamlError } from '../api/codec/yaml.js'
import { checkFileLimits, type Fields, skim } from '../api/codec/yaml-skim.js'
import type { KubeObject } from '../api/meta/object.js'
import { codeOf } from '../base/errors.js'
import { isToolConfiguration } from './foreign-files.js'
import { invalidManifest, objectsOf } from './manifest-objects.js'

export interface ObjectCounter {
  /** The fields that add() needs, besides an object's type and name. */
  readonly fields: Fields
  /** Throws to refuse the input. Unless `isExact`, objects and fields can be missing. */
  add(objects: readonly KubeObject[], isExact: boolean): void
  /** Throws if this many further objects would be too many. */
  checkRoomFor(count: number): void
}

/** A counter that needs no fields. `check` receives the number of objects found so far, and throws if they are too many. */
export function countObjects(check: (found: number) => void): ObjectCounter {
  let found = 0
  return { fields: {}, add: ({ length }) => check((found += length)), checkRoomFor: (count) => check(found + count) }
}

/** Gives the text's objects to the counter. Throws 'InvalidManifest' if the text is past a limit of YAML or JSON. */
export function skimManifests(text: string, origin: string, counter: ObjectCounter | undefined): void {
  try {
    if (!counter) checkFileLimits(text)
    else for (const { objects, isExact } of skimObjects(text, counter.fields)) counter.add(objects, isExact)
  } catch (error) {
    throw error instanceof YamlError ? invalidManifest(origin, error.message) : error
  }
}

/** Has the counter refuse the texts if they have too many objects, without adding these. Other limits do not apply. */
export function checkRoomForTexts(texts: readonly string[], counter: ObjectCounter): void {
  let count = 0
  try {
    for (const text of texts) for (const { objects } of skimObjects(text, {})) counter.checkRoomFor((count += objects.length))
  } catch (error) {
    if (!(error instanceof YamlError)) throw error
  }
}

function* skimObjects(text: string, wanted: Fields): Generator<{ objects: KubeObject[]; isExact: boolean }> {
  const metadata = { ...wanted['metadata'], name: {}, generateName: {} }
  const fields: Record<string, Fields> = { ...wanted, apiVersion: {}, kind: {}, metadata }
  // A List holds objects, or further Lists.
  fields['items'] = fields
  for (const { value, isExact } of skim(text.replace(/^\ufeff/, ''), fields)) yield { objects: objectsIn(value ?? []), isExact }
}

/** Leaves out what the reader will refuse, or may skip as the file of another tool. */
function objectsIn(value: unknown): KubeObject[] {
  try {
    const objects = objectsOf(value, '').map(({ object }) => object)
    return objects.filter((object) => object.apiVersion && object.kind && !isToolConfiguration(object))
  } catch (error) {
    if (codeOf(error) !== 'InvalidManifest') throw error
    return []
  }
}
