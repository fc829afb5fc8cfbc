import type { SyntaxCheckResponse } from '../../../api/configs.ts'
import { language } from '../../i18n.ts'

/** Chinese messages by syntax error code. The server's messages are in English. */
const CHINESE: Readonly<Record<string, string>> = {
  tab: '请用空格代替制表符',
  indent: '此行与前后行没有对齐，请检查行首的空格',
  below_value: '上一行已经有值，下面不能再缩进内容',
  no_colon: '键后面缺少冒号和空格',
  colon_in_value: '值中含有冒号和空格，需要加引号',
  after_value: '值结束后还有内容，请给整个值加引号',
  list_in_line: '列表要另起一行',
  quote: '此处开始的字符串缺少结束引号',
  bracket: '这个括号没有闭合，或其中的行没有缩进',
  closes_nothing: '这个括号没有对应的开始括号',
  sign: '以此符号开头的值需要加引号',
  escape: '双引号中的反斜杠要写两个',
  slash: '/ 前面不需要反斜杠',
  anchor: '锚点未定义；以 * 开头的字符串需要加引号',
  tag: '未知的标签；以 ! 开头的字符串需要加引号',
  twice: '键重复',
  character: 'YAML 不允许使用此字符',
  mark: '请将文件保存为不带 BOM 的格式',
  json_end: '内容意外结束，缺少结束引号或括号',
  json_comma: '此处缺少逗号或结束括号',
  json_name: '此处应为带双引号的键，或前面多了一个逗号',
  json_colon: '键后面缺少冒号',
  json_line: '字符串不能跨行，可能缺少结束引号',
  json_rest: '最后一个括号之后不能再有内容',
  json_value: '此处前面缺少值，或值缺少引号',
}

/** Translates syntax error messages into the console's language. */
export function localizeSyntaxErrors(result: SyntaxCheckResponse): SyntaxCheckResponse {
  if (language.value !== 'zh') return result
  const mistakes = result.mistakes.map(({ code = '', message, ...position }) => {
    return { ...position, message: CHINESE[code] ?? message }
  })
  return { ...result, mistakes }
}
