# Each node keeps a backup of its own, and restores that backup when it starts on an empty volume.
# Name this file last in every command. docs/operating/installing.md#docker-compose has the steps.

x-node: &node
  # The variables AWS_ACCESS_KEY_ID and so on.
  env_file: [s3.env]
  # Storing the last changes in the backup takes up to 30 s more.
  stop_grace_period: 60s
  healthcheck:
    # A node is not ready while it restores. The period ends as soon as the node is ready.
    start_period: 24h
  # For a backup on another disk, set BACKUP_PREFIX to /backup, and mount a folder of that disk here. In the folder,
  # create likes-1, likes-2 and likes-3, and give them to the user 65532. Also create an empty s3.env beside this file.
  # volumes: ["/mnt/backup/likes:/backup"]

services:
  likes-1:
    <<: *node
    environment:
      LIKEWISE_BACKUP: ${BACKUP_PREFIX:?set it in deploy/compose/.env}/likes-1
  likes-2:
    <<: *node
    environment:
      LIKEWISE_BACKUP: ${BACKUP_PREFIX:?set it in deploy/compose/.env}/likes-2
  likes-3:
    <<: *node
    environment:
      LIKEWISE_BACKUP: ${BACKUP_PREFIX:?set it in deploy/compose/.env}/likes-3
