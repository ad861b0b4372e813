// The named patterns of `parse grok`, in RE2's syntax. The names are those that users of other log tools know. A plan
// stores the expanded pattern, so a change here does not affect a job that has started.
//
// A pattern may end the whole expression, and the first alternative that matches wins. Longer ones therefore come
// first.
#include "operators/planning/grok.h"

namespace rs {
namespace {
constexpr NamedPattern kGrokPatterns[] = {
    // Text.
    {"WORD", R"(\b\w+\b)"},
    {"NOTSPACE", R"(\S+)"},
    {"SPACE", R"(\s*)"},
    {"DATA", ".*?"},
    {"GREEDYDATA", ".*"},
    {"QUOTEDSTRING", R"x("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`)x"},
    {"QS", "%{QUOTEDSTRING}"},
    {"UUID", "[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){4}[[:xdigit:]]{8}"},
    {"LOGLEVEL",
     R"(\b(?i:trace|debug|info(?:rmation)?|notice|warn(?:ing)?|err(?:or)?|severe|crit(?:ical)?|alert|fatal|)"
     R"(emerg(?:ency)?)\b)"},
    {"USERNAME", R"([\w.-]+)"},
    {"USER", "%{USERNAME}"},
    {"EMAILLOCALPART", R"([\w.!#$%&'*+/=?^`{|}~-]+)"},
    {"EMAILADDRESS", "%{EMAILLOCALPART}@%{HOSTNAME}"},
    {"JAVACLASS", R"([A-Za-z_$][\w$]*(?:\.[A-Za-z_$][\w$]*)*)"},

    // Numbers.
    {"INT", R"([-+]?\d+)"},
    {"POSINT", R"(\b[1-9]\d*\b)"},
    {"NONNEGINT", R"(\b\d+\b)"},
    {"BASE10NUM", R"([-+]?(?:\d*\.)?\d+)"},
    {"NUMBER", "%{BASE10NUM}"},
    {"BASE16NUM", "[-+]?(?:0[xX])?[[:xdigit:]]+"},
    {"BASE16FLOAT", R"(%{BASE16NUM}(?:\.[[:xdigit:]]*)?)"},

    // Addresses.
    {"IPV4OCTET", R"(25[0-5]|2[0-4]\d|[01]\d\d|\d\d?)"},
    {"IPV4", R"(\b%{IPV4OCTET}(?:\.%{IPV4OCTET}){3}\b)"},
    {"IPV6GROUP", "[[:xdigit:]]{1,4}"},
    {"IPV6TAIL", R"((?:%{IPV6GROUP}:){0,6}(?:%{IPV4}|%{IPV6GROUP}\b))"},
    {"IPV6", R"((?:\b(?:%{IPV6GROUP}:){6}(?:%{IPV4}|%{IPV6GROUP}:%{IPV6GROUP}\b)|)"
             R"((?:\b(?:%{IPV6GROUP}:){1,7}|\B:):%{IPV6TAIL}?)(?:%\w+)?)"},
    {"IP", "%{IPV6}|%{IPV4}"},
    {"HOSTNAME", R"(\b[[:alnum:]][\w-]*(?:\.[[:alnum:]][\w-]*)*)"},
    {"IPORHOST", "%{IPV6}|%{HOSTNAME}"},
    {"HOSTPORT", "%{IPORHOST}:%{POSINT}"},
    {"COMMONMAC", "[[:xdigit:]]{2}(?::[[:xdigit:]]{2}){5}"},
    {"WINDOWSMAC", "[[:xdigit:]]{2}(?:-[[:xdigit:]]{2}){5}"},
    {"CISCOMAC", R"([[:xdigit:]]{4}(?:\.[[:xdigit:]]{4}){2})"},
    {"MAC", "%{COMMONMAC}|%{WINDOWSMAC}|%{CISCOMAC}"},

    // Paths and URIs.
    {"UNIXPATH", R"x(/[^\s"'<>|;()\[\]]*)x"},
    {"WINPATH", R"x((?:[A-Za-z]:|\\)\\[^"<>|?*\r\n]*)x"},
    {"PATH", "%{UNIXPATH}|%{WINPATH}"},
    {"TTY", R"(/dev/(?:pts/\d+|[pt]ty\w*))"},
    {"URIPROTO", "[A-Za-z][[:alnum:]+.-]*"},
    {"URIHOST", R"((?:\[%{IPV6}\]|%{HOSTNAME})(?::\d+)?)"},
    {"URIPATH", R"x(/[^\s?"<>]*)x"},
    {"URIQUERY", R"x([^\s"<>]*)x"},
    {"URIPARAM", R"(\?%{URIQUERY})"},
    {"URIPATHPARAM", "%{URIPATH}%{URIPARAM}?"},
    {"URI", R"(%{URIPROTO}://(?:[^\s/@]+@)?%{URIHOST}?%{URIPATH}?%{URIPARAM}?)"},

    // Dates and times.
    {"YEAR", R"(\d{4}|\d{2})"},
    {"MONTH", R"(\b(?i:january|february|march|april|june|july|august|september|october|november|december|)"
              R"(jan|feb|mar|apr|may|jun|jul|aug|sept?|oct|nov|dec)\b)"},
    {"MONTHNUM", "1[0-2]|0?[1-9]"},
    {"MONTHNUM2", "1[0-2]|0[1-9]"},
    {"MONTHDAY", R"(3[01]|[12]\d|0?[1-9])"},
    {"DAY", R"(\b(?i:(?:mon|tues|wednes|thurs|fri|satur|sun)day|mon|tue|wed|thu|fri|sat|sun)\b)"},
    {"HOUR", R"(2[0-3]|[01]?\d)"},
    {"MINUTE", R"([0-5]\d)"},
    {"SECOND", R"((?:60|[0-5]?\d)(?:[.,:]\d+)?)"},
    {"TIME", "%{HOUR}:%{MINUTE}(?::%{SECOND})?"},
    {"TZ", R"([A-Z]{1,4}T\b|UTC)"},
    {"DATE_US", "%{MONTHNUM}[-/]%{MONTHDAY}[-/]%{YEAR}"},
    {"DATE_EU", "%{MONTHDAY}[-/.]%{MONTHNUM}[-/.]%{YEAR}"},
    {"DATE", "%{DATE_US}|%{DATE_EU}"},
    {"DATESTAMP", "%{DATE}[ -]%{TIME}"},
    {"ISO8601_TIMEZONE", "Z|[-+]%{HOUR}(?::?%{MINUTE})?"},
    {"TIMESTAMP_ISO8601", "%{YEAR}-%{MONTHNUM}-%{MONTHDAY}[T ]%{HOUR}:?%{MINUTE}(?::?%{SECOND})?%{ISO8601_TIMEZONE}?"},
    {"DATESTAMP_RFC2822", "%{DAY}, %{MONTHDAY} %{MONTH} %{YEAR} %{TIME} (?:%{ISO8601_TIMEZONE}|%{TZ})"},
    {"DATESTAMP_OTHER", "%{DAY} %{MONTH} +%{MONTHDAY} %{TIME} %{TZ} %{YEAR}"},
    {"HTTPDATE", R"(%{MONTHDAY}/%{MONTH}/%{YEAR}:%{TIME} [-+]\d{4})"},
    {"SYSLOGTIMESTAMP", "%{MONTH} +%{MONTHDAY} %{TIME}"},

    // Whole lines and their beginnings. These have columns of their own.
    {"PROG", R"([^\s\[\]]+)"},
    {"SYSLOGHOST", "%{IPORHOST}"},
    {"SYSLOGPROG", R"(%{PROG:program}(?:\[%{NONNEGINT:pid}\])?)"},
    {"SYSLOGBASE", "%{SYSLOGTIMESTAMP:timestamp} %{SYSLOGHOST:logsource} %{SYSLOGPROG}:"},
    {"SYSLOGLINE", "%{SYSLOGBASE} ?%{GREEDYDATA:message}"},
    {"HTTPDUSER", "%{NOTSPACE}"},
    {"COMMONAPACHELOG",
     R"(%{IPORHOST:clientip} %{HTTPDUSER:ident} %{HTTPDUSER:auth} \[%{HTTPDATE:timestamp}\] )"
     R"x("(?:%{WORD:verb} %{NOTSPACE:request}(?: HTTP/%{NUMBER:httpversion})?|%{DATA:rawrequest})" )x"
     "%{INT:response} (?:%{INT:bytes}|-)"},
    {"COMBINEDAPACHELOG", "%{COMMONAPACHELOG} %{QS:referrer} %{QS:agent}"},
    {"HTTPD_COMMONLOG", "%{COMMONAPACHELOG}"},
    {"HTTPD_COMBINEDLOG", "%{COMBINEDAPACHELOG}"},
};
}  // namespace

std::span<const NamedPattern> grok_patterns() { return kGrokPatterns; }
}  // namespace rs
