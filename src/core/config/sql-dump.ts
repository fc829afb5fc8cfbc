/** Advice for a user who offers the database of Nacos, or a dump of it, to an import. */
export const SQL_DUMP_ADVICE: string =
  'Cairn cannot import the database of Nacos or an SQL dump of it. ' +
  'Start a Nacos on that data and run cairn import nacos --url http://HOST:8848, ' +
  'or export a ZIP archive from its console'

/** The header of mysqldump, mariadb-dump or Navicat, or a statement at the start of a line. */
const SQL_PATTERN =
  /^(?:-- (?:MySQL|MariaDB) dump| ?Navicat |(?:CREATE|DROP) (?:TABLE|DATABASE) |INSERT INTO )/im

/** Returns true if the beginning of a file looks like an SQL dump. */
export function isSqlDump(start: string): boolean {
  return SQL_PATTERN.test(start)
}
