/** Words that people and installers choose most often. */
const WORDS: ReadonlySet<string> = new Set(
  `admin administrator baseball cairn changeit changeme default dragon football iloveyou letmein
  master monkey nacos pass passwd password princess root secret sunshine superman test trustno
  welcome woaini`.split(/\s+/),
)

/** Runs of digits, letters and neighbouring keys. */
const RUNS = [
  '01234567890',
  '09876543210',
  'abcdefghijklmnopqrstuvwxyz',
  'qwertyuiopasdfghjklzxcvbnm',
  '1q2w3e4r5t6y',
  '1qaz2wsx3edc',
  'qazwsxedc',
  'qweasdzxc',
]

const LOOKALIKES: Readonly<Record<string, string>> = { '@': 'a', '0': 'o', '3': 'e', $: 's' }

/**
 * Returns true for a very common password: a usual word, a run of keys or a short repeated text,
 * with a few digits or signs after it. Other passwords need not be strong.
 */
export function isWeakPassword(password: string): boolean {
  const text = password.toLowerCase()
  const stem = text.replace(/[\d!@#$.*_-]{1,10}$/, '')
  const word = stem.replaceAll(/[@03$]/g, (sign) => LOOKALIKES[sign] ?? sign)
  const isRun = RUNS.some((run) => run.includes(stem) || run.includes(text))
  return text !== '' && (isRun || WORDS.has(word) || /^(.{1,5})\1+$/.test(text))
}
