import { didYouMean } from '../settings/suggest.ts'

/** The commands to suggest, each with the words that users of other tools try instead. */
const GUESSES: Readonly<Record<string, RegExp>> = {
  'service list': /^(?:ls|list|ps|svc|catalog)$/,
  'service show SERVICE':
    /^(?:show|describe|inspect|checks?|service (?:status|health|checks?|info))$/,
  'service set SERVICE KEY=VALUE': /^(?:ttl|route|policy|service (?:edit|policy|ttl))$/,
  'service set SERVICE split=version=v2:5': /^canary (?:start|add|create|set)$/,
  'instance list SERVICE': /^(?:service instances|instance (?:show|get|describe|status))$/,
  'instance add SERVICE ADDRESS:PORT': /^(?:service|instance) register$/,
  'instance set SERVICE ADDRESS:PORT --weight NUMBER': /^(?:instance )?weight$/,
  'instance set SERVICE ADDRESS:PORT --enabled false': /^(?:instance )?(?:disable|offline)$/,
  'instance set SERVICE ADDRESS:PORT --enabled true': /^(?:instance )?(?:enable|online)$/,
  'instance delete SERVICE ADDRESS:PORT': /^(?:service |instance )?(?:un|de)register$/,
  'instance drain SERVICE ADDRESS:PORT': /^service drain$/,
  'instance undrain SERVICE ADDRESS:PORT': /^service undrain$/,
  'record add NAME ADDRESS': /^(?:hosts?|name|dns) add$/,
  'record list': /^(?:dns|rr)$/,
  'record import FILE': /^(?:import (?:hosts|zone|records?)|(?:zone|hosts?) import)$/,
  'record export ZONE': /^zone export$/,
  'host list': /^nodes?$/,
  'host drain HOST': /^(?:host )?(?:maint|maintenance|cordon)$/,
  'host undrain HOST': /^(?:host )?(?:uncordon|resume)$/,
  'config list': /^kv$/,
  'config set DATAID FILE': /^(?:config )?publish$/,
  'apply FILE --dry-run': /^(?:diff|plan)$/,
  'namespace list': /^ns$/,
  'namespace set NAMESPACE --name NAME': /^namespace rename$/,
  'user set USER --password': /^(?:user )?(?:passwd|password|reset-password)$/,
  'role allow ROLE RESOURCE r|w|rw': /^(?:acl|permissions?|role (?:add|create|set))$/,
  'role grant USER ROLE': /^(?:user (?:grant|role)|role assign)$/,
  'key add USER': /^(?:tokens?|api-?keys?|user token)$/,
  'help key': /^(?:auth )?login$/,
  'help settings notify': /^webhook (?:add|create|set|delete|remove|rm)$/,
  'history --follow': /^(?:events?|logs?|watch|tail|monitor)$/,
  'history SERVICE': /^service (?:history|logs?|events)$/,
  'cache flush NAME': /^(?:flush(?:-?caches?|-?dns)?|dns flush|cache (?:clear|purge|delete))$/,
  'why NAME': /^(?:dns|dig|lookup|resolve|query|explain)$/,
  'cluster status': /^(?:members?|peers|leader)$/,
  'cluster init': /^cluster create$/,
  'backup FILE': /^snapshot$/,
  'server --check-config': /^(?:config )?validate$/,
  'auth log': /^audit$/,
  status: /^(?:info|problems|alerts)$/,
}

/** Returns a ", did you mean …?" suffix for an unknown command or `NOUN VERB`, or ''. */
export function suggestForGuess(words: string): string {
  const [command] = Object.entries(GUESSES).find(([, pattern]) => pattern.test(words)) ?? []
  return command === undefined ? '' : `, did you mean cairn ${command}?`
}

/** Cairn's nouns, each with its names in other tools. */
const NOUN_GUESSES: Readonly<Record<string, RegExp>> = {
  service: /^(?:svc|services)$/,
  host: /^nodes?$/,
  config: /^kv$/,
  namespace: /^ns$/,
  key: /^(?:tokens?|api-?keys?)$/,
}

/** Returns Cairn's noun for another tool's noun, and any other word unchanged. */
export function guessNoun(word: string): string {
  return Object.entries(NOUN_GUESSES).find(([, pattern]) => pattern.test(word))?.[0] ?? word
}

const NEGATION = /^(?:un|de|dis|ex)(?=.{3})/

/** Like `didYouMean`, but never suggests the opposite, such as `drain` for `undrain`. */
export function suggestSpelling(word: string, known: readonly string[]): string {
  const isNegated = NEGATION.test(word)
  const alike = known.filter((name) => NEGATION.test(name) === isNegated || name[0] === word[0])
  return didYouMean(
    word,
    alike.filter((name) => word.replace(NEGATION, '') !== name || !isNegated),
  )
}
