/**
 * Finds the field of a check form that the server would reject. The server's message names the
 * option as a service file spells it, so the console uses the same parsers and names the field.
 */
import { CHECK_OPTIONS } from '../../../core/registry/checkers/check-options.ts'
import type { OptionName } from '../../../core/registry/checkers/check-types.ts'
import { defineTexts, number } from '../../i18n.ts'
import { fieldsOf, type Check } from './check-form.ts'
import { checkTexts } from './check-texts.ts'

const texts = defineTexts(
  {
    invalid: (field: string, expected: string) => `${field}: enter ${expected}.`,
    duration: (min: string, max: string) => `a duration from ${min} to ${max}, such as 5s`,
    integer: (max: number) => `a whole number from 1 to ${number(max)}`,
    line: (max: number) => `one line of at most ${number(max)} characters`,
    byOption: {
      path: 'a path without spaces, such as /healthz',
      status: 'up to 16 status codes or classes, such as 200, 3xx',
      headers: 'up to 32 lines such as Host: shop.example.com, in ASCII and without |',
      authority: 'a host with an optional port, such as orders.example.com:443',
      server_name: 'a host name, such as orders.example.com',
      ca: 'certificates in PEM format',
      query: 'an SQL query of at most 4,096 characters',
    },
  },
  {
    invalid: (field, expected) => `${field}：请输入${expected}。`,
    duration: (min, max) => `一个 ${min} 到 ${max} 之间的时长，例如 5s`,
    integer: (max) => `一个 1 到 ${number(max)} 之间的整数`,
    line: (max) => `一行不超过 ${number(max)} 个字符的文本`,
    byOption: {
      path: '不含空格的路径，例如 /healthz',
      status: '最多 16 个状态码或状态类，例如 200, 3xx',
      headers: '最多 32 行，例如 Host: shop.example.com，只能使用 ASCII 字符且不含 |',
      authority: '主机名（可带端口），例如 orders.example.com:443',
      server_name: '主机名，例如 orders.example.com',
      ca: '格式为 PEM 的证书',
      query: '不超过 4,096 个字符的 SQL 语句',
    },
  },
)

/** Describes the first invalid field of a check. Returns undefined if all are valid. */
export function describeInvalidField(check: Check): string | undefined {
  const invalid = fieldsOf(check.type).find(
    (name) => check[name] !== undefined && CHECK_OPTIONS[name].parse(check[name]) === undefined,
  )
  return invalid && texts().invalid(checkTexts().options[invalid], describeValidValues(invalid))
}

export function rejectInvalidField(check: Check): void {
  const message = describeInvalidField(check)
  if (message !== undefined) throw new Error(message)
}

function describeValidValues(name: OptionName): string {
  const { duration, integer, line } = texts()
  const byOption: Partial<Record<OptionName, string>> = texts().byOption
  const { schema, format = String } = CHECK_OPTIONS[name]
  const { durationMs, maximum, maxLength } = schema
  if (Array.isArray(durationMs))
    return duration(String(format(durationMs[0])), String(format(durationMs[1])))
  return (
    byOption[name] ?? (maximum === undefined ? line(Number(maxLength)) : integer(Number(maximum)))
  )
}
