/** Counts the objects of manifests before they are parsed, so that an input with too many is refused at once. */

import { codeOf } from '../../base/errors.js'
import { YamlError } from '../api/codec/yaml.js'
import { checkFileLimits, type Fields, skim } from '../api/codec/yaml-skim.js'
import type { KubeObject } from '../api/meta/object.js'
import { isToolConfiguration } from './foreign-files.js'
import { invalidManifest, objectsOf } from './manifest-objects.js'

export interface ObjectCounter {
  /** The fields that add() needs, besides an object's type and name. */
  readonly fields: Fields
  /** Counts these objects, and throws to refuse the input. If `isExact` is false, the quick scan may have missed objects or fields. */
  add(objects: readonly KubeObject[], isExact: boolean): void
  /** Throws if this many further objects would be too many. */
  checkRoomFor(count: number): void
}

/** A counter that needs no fields. `check` receives the number of objects found so far, and throws if they are too many. */
export function countObjects(check: (found: number) => void): ObjectCounter {
  let found = 0
  return { fields: {}, add: ({ length }) => check((found += length)), checkRoomFor: (count) => check(found + count) }
}

/** Passes the text's objects to the counter, if there is one. Throws 'InvalidManifest' if the text exceeds a limit for YAML or JSON. */
export function skimManifests(text: string, origin: string, counter: ObjectCounter | undefined): void {
  try {
    if (!counter) checkFileLimits(text)
    else for (const { objects, isExact } of skimObjects(text, counter.fields)) counter.add(objects, isExact)
  } catch (error) {
    throw error instanceof YamlError ? invalidManifest(origin, error.message) : error
  }
}

/** Throws if the counter has no room for the objects in the texts. It does not count them, and it ignores the limits for YAML and JSON. */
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

/** Returns the objects in a document, without those that the full parse will refuse, or may skip as another tool's configuration. */
function objectsIn(value: unknown): KubeObject[] {
  try {
    const objects = objectsOf(value, '').map(({ object }) => object)
    return objects.filter((object) => object.apiVersion && object.kind && !isToolConfiguration(object))
  } catch (error) {
    if (codeOf(error) !== 'InvalidManifest') throw error
    return []
  }
}
