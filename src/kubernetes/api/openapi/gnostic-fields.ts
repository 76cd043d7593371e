/** Field writers for gnostic's OpenAPI v2 and v3 messages. Absent, empty and zero values are omitted. */

import type protobuf from 'protobufjs/minimal.js'
import { exactJson } from '../codec/exact-json.js'
import type { Json } from './definitions.js'

export type Writer = protobuf.Writer

export function text(writer: Writer, number: number, value: unknown): void {
  if (typeof value === 'string' && value !== '') writer.uint32((number << 3) | 2).string(value)
}

export function texts(writer: Writer, number: number, values: unknown): void {
  for (const value of (values as string[] | undefined) ?? []) writer.uint32((number << 3) | 2).string(value)
}

export function flag(writer: Writer, number: number, value: unknown): void {
  if (value === true) writer.uint32(number << 3).bool(true)
}

export function integer(writer: Writer, number: number, value: unknown): void {
  if (typeof value === 'number' && value !== 0) writer.uint32(number << 3).int64(value)
}

export function double(writer: Writer, number: number, value: unknown): void {
  if (typeof value === 'number' && value !== 0) writer.uint32((number << 3) | 1).double(value)
}

export function message(writer: Writer, number: number, write: (writer: Writer) => void): void {
  writer.uint32((number << 3) | 2).fork()
  write(writer)
  writer.ldelim()
}

/** Writes one Named* message {name = 1, value = 2} for each member. */
export function eachNamed(writer: Writer, number: number, members: unknown, write: (writer: Writer, value: unknown) => void): void {
  for (const [name, value] of Object.entries((members as Json | undefined) ?? {}))
    message(writer, number, (w) => {
      text(w, 1, name)
      message(w, 2, (inner) => write(inner, value))
    })
}

/** Writes gnostic's Any {yaml = 2}. The value is encoded as JSON, which is valid YAML. */
export function any(writer: Writer, number: number, value: unknown): void {
  message(writer, number, (w) => text(w, 2, `${exactJson(value)}\n`))
}

export function vendorExtensions(writer: Writer, number: number, object: Json): void {
  for (const [name, value] of Object.entries(object))
    if (name.startsWith('x-'))
      message(writer, number, (w) => {
        text(w, 1, name)
        any(w, 2, value)
      })
}
