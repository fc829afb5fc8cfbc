import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'

/** An etcd gRPC method: its path, request encoder and response decoder. */
export interface EtcdMethod<Request, Response> {
  readonly path: string
  encode(request: Request): Uint8Array
  decode(bytes: Uint8Array): Response
}

type Field = number
/** Function that writes the fields of one protobuf message. */
type Write<T> = (value: T, writer: ProtoWriter) => void

/** Writes protobuf fields. As in proto3, zero, empty and undefined values are omitted. */
export class ProtoWriter {
  readonly #writer = new BinaryWriter()

  /**
   * Returns a function that encodes a value as a protobuf message, using `write` to write its
   * fields.
   */
  static of<T>(write: Write<T>): (value: T) => Uint8Array {
    return (value) => {
      const writer = new ProtoWriter()
      write(value, writer)
      return writer.#writer.finish()
    }
  }

  /**
   * Writes a string field. Also used for `bytes` fields, because Cairn stores only text in etcd.
   */
  text(field: Field, value: string | undefined): this {
    if (value !== undefined && value !== '') {
      this.#writer.tag(field, WireType.LengthDelimited).string(value)
    }
    return this
  }

  number(field: Field, value: number | bigint | boolean | undefined): this {
    if (value !== undefined && Number(value) !== 0) {
      this.#writer.tag(field, WireType.Varint).int64(BigInt(value))
    }
    return this
  }

  /** Writes a 64-bit ID given in hex, as `etcdctl` displays it. */
  id(field: Field, value: string): this {
    this.#writer.tag(field, WireType.Varint).uint64(BigInt(`0x${value}`))
    return this
  }

  message<T>(field: Field, value: T | undefined, write: Write<T>): this {
    if (value === undefined) return this
    this.#writer.tag(field, WireType.LengthDelimited).fork()
    write(value, this)
    this.#writer.join()
    return this
  }

  messages<T>(field: Field, values: readonly T[], write: Write<T>): this {
    for (const value of values) this.message(field, value, write)
    return this
  }
}

/**
 * Callback for each protobuf field, with the reader positioned before the value. An unread value is
 * skipped.
 */
type FieldVisitor = (field: Field, reader: ProtoReader) => void

/** Reads the fields of a protobuf message in wire order. */
export class ProtoReader {
  readonly #reader: BinaryReader

  private constructor(bytes: Uint8Array) {
    this.#reader = new BinaryReader(bytes, decodeText)
  }

  /**
   * Calls `visit` for each field of a protobuf message. Malformed bytes throw a `timeout` error,
   * because the request's outcome is then unknown, as with a lost response.
   */
  static read(bytes: Uint8Array, visit: FieldVisitor): void {
    const reader = new ProtoReader(bytes)
    try {
      reader.#fields(bytes.length, visit)
    } catch (error) {
      const message = `cannot decode a response from etcd: ${errorMessage(error)}`
      throw new CairnError('timeout', message, { cause: error })
    }
  }

  text(): string {
    return this.#reader.string()
  }

  /** Reads an integer field. Revisions and sizes stay below 2^53. */
  number(): number {
    return Number(this.#reader.int64())
  }

  /** Reads a 64-bit ID as hex. Returns '' for 0. */
  id(): string {
    const id = BigInt(this.#reader.uint64())
    return id === 0n ? '' : id.toString(16)
  }

  message(visit: FieldVisitor): void {
    const length = this.#reader.uint32()
    this.#fields(this.#reader.pos + length, visit)
  }

  #fields(end: number, visit: FieldVisitor): void {
    while (this.#reader.pos < end) {
      const [field, type] = this.#reader.tag()
      const before = this.#reader.pos
      visit(field, this)
      // Skip a field that the visitor did not read.
      if (this.#reader.pos === before) this.#reader.skip(type, field)
    }
  }
}

function decodeText({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('utf8')
}
