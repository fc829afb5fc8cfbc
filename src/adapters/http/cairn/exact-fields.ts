/** Makes the compiler reject a field of a response that `src/api` does not declare. */

type KeysOf<Union> = Union extends unknown ? keyof Union : never
type FieldOf<Union, Key> = Union extends unknown ? Union[Key & keyof Union] : never
type ItemOf<Union> = Union extends readonly (infer Item)[] ? Item : never

/** The names of the fields of `Value`, at any depth, that `Body` does not declare. */
type UndeclaredFields<Value, Body> = unknown extends Body
  ? never
  : Value extends string | number | boolean | null | undefined
    ? never
    : Value extends readonly (infer Item)[]
      ? UndeclaredFields<Item, ItemOf<Body>>
      : string extends KeysOf<Body>
        ? never
        : {
            [Key in keyof Value]-?: Key extends KeysOf<Body>
              ? UndeclaredFields<Value[Key], FieldOf<Body, Key>>
              : Key
          }[keyof Value]

/**
 * A value that has the type `Body`, and no other fields.
 *
 * TypeScript rejects an undeclared field only if it is written directly where the type is expected.
 * A field from a spread or from a row that `map` has built passes. So after an optional field is
 * renamed in `src/api`, the server would compile and keep sending the old name. This type then
 * demands a property `undeclaredField`, and the compiler's error names the field.
 */
export type Exactly<Value, Body> = Value & NoInfer<Body> & NoInfer<OnlyDeclaredFields<Value, Body>>

export type OnlyDeclaredFields<Value, Body> = [UndeclaredFields<Value, Body>] extends [never]
  ? unknown
  : { undeclaredField: UndeclaredFields<Value, Body> }

/**
 * Returns its argument, which must have exactly the fields of the expected type. A function with a
 * return type from `src/api` wraps its result in this call if it spreads objects, because the
 * return type hides undeclared fields from `jsonReply`.
 */
export function exactly<Body = never, Value = Body>(value: Exactly<Value, Body>): Body {
  return value
}
