// The page about connections to other systems; help.cc finds and prints it.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kConnectionsPage = {
    "connections", "addresses and credentials of other systems",
    R"page(rainstorm check --connect JOB    try the job's servers, and change nothing
  --cluster DIR, --node NODE     try them from every node, or from that one

After kafka://, postgres://, mysql:// and https://, a HOST with a dot or a port
is an address, and so is localhost. Any other HOST names a connection. In
s3://NAME/KEY, NAME is a connection if there is one, and otherwise a bucket.
A job never contains a password.

Connections are defined in ~/.config/rainstorm/connections.yaml, or in the file
that RAINSTORM_CONNECTIONS names. Only its owner may have access (chmod 600).
On a cluster, each node reads its own file (the setting `connections`).

  prod:
    type: kafka
    brokers: [k1.example.com:9093, k2.example.com:9093]
    properties: client.properties    # optional: a Kafka property file
    sasl.username: app               # any property of librdkafka
  reports:
    type: postgres
    host: db.example.com             # also port, database, user, password,
    sslmode: verify-full             # sslrootcert, sslcert, sslkey, passfile
  shop:
    type: mysql
    host: [m1.example.com, m2.example.com]   # the most advanced is used
    user: app                        # also port, database, password,
    sslmode: verify-ca               # sslrootcert, sslcert, sslkey
  logs:
    type: s3
    bucket: acme-logs                # default: the name of the connection
    endpoint: https://s3.example.com # also region, profile, ca_file,
    access_key_id: KEY               # addressing (path or virtual) and
    secret_access_key: SECRET        # session_token
    encryption: aws:kms              # or AES256; also kms_key_id
  lake:
    type: iceberg                    # also warehouse, and the settings of s3
    url: https://lake.example.com    # of a REST catalog, without /v1
    token: TOKEN                     # or client_id, client_secret, token_url
                                     # and scope; or signing_name for SigV4
  alerts:
    type: https
    url: https://hooks.example.com/T0/SECRET     # also ca_file
    headers: { Authorization: Bearer TOKEN }

What a connection leaves out, and all that an address needs, comes from the
usual places: the PG* variables and ~/.pgpass; MYSQL_HOST, MYSQL_TCP_PORT and
MYSQL_PWD; the AWS_* variables and ~/.aws; and for a Kafka address, the file
that RAINSTORM_KAFKA_PROPERTIES names. A node uses its own credentials for an
address only if PGHOST and PGPORT, or bootstrap.servers, name that address.

Without an access key, S3 and Amazon MSK use a role: a web identity
(AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE), a container's credentials, or,
only with AWS_EC2_METADATA_DISABLED=false, the role of the instance. For Kafka,
sasl.mechanism may be AWS_MSK_IAM, or OAUTHBEARER with the properties
sasl.oauthbearer.token.endpoint.url, .client.id, .client.secret and .scope.

A job that has started waits for a server that is away, and then continues.
)page"};
}  // namespace rs
