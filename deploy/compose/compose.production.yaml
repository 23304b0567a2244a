# Adds two copies of each write, and a place for tokens, to compose.yaml. Name both files in every command:
#
#     docker compose -f deploy/compose/compose.yaml -f deploy/compose/compose.production.yaml up --detach --wait
#
# docs/operating/installing.md#docker-compose has the steps for tokens and a backup.

x-node: &node
  environment:
    # A write is acknowledged when two nodes have it on disk. With one copy, acknowledged likes and unlikes can be lost.
    LIKEWISE_MIN_COPIES: "2"
    # The value comes from the file .env in this folder. Until you set it there, clients need no token.
    LIKEWISE_TOKENS_FILE:
  # A folder, because a container does not notice that a mounted file was replaced.
  volumes: ["./access:/access:ro"]

services:
  likes-1: *node
  likes-2: *node
  likes-3: *node
