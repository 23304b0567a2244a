# Adds two copies of each write to compose.yaml. Name both files in every command:
#
#     docker compose -f deploy/compose/compose.yaml -f deploy/compose/compose.production.yaml up --detach --wait
#
# docs/operating/installing.md#docker-compose has the steps for tokens and a backup.

x-node: &node
  # The settings are in a file, because an entry of `environment` replaces the operator's value in compose.yaml, even if
  # the entry has no value.
  env_file: [production.env]
  # A tokens file that the shell or .env names wins against the one in compose.yaml. If they name none, this entry is
  # TOKENS_FILE, which no node reads.
  environment: ["${LIKEWISE_TOKENS_FILE:+LIKEWISE_}TOKENS_FILE"]

services:
  likes-1: *node
  likes-2: *node
  likes-3: *node
