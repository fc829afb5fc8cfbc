/**
 * Fragments that slow down or break regexes and parsers when repeated, mostly with an invalid
 * ending.
 */
export const PIECES: readonly string[] = [
  ' ',
  ...'1 1. , + % %4 %80 %41 %=& a a. a- a& ip& a=b, . - / : :: = & " \\ { [ {}, \t é 中'.split(' '),
  '{"a":',
  '"a":1,',
]
