/**
 * Limits the structs in one decoded object. Three bytes of JSON, or two of protobuf, make a struct with all its zero values, and each step
 * of a write goes through a million of those for seconds. An object that fits the store reaches the limit only if they are nearly empty.
 */
const structsMax = 200_000

export const tooManyStructs = `the object must not contain more than ${structsMax} nested objects`

export class StructCount {
  #count = 0

  /** Counts a struct. Returns false beyond the limit. */
  add(): boolean {
    return ++this.#count <= structsMax
  }
}
