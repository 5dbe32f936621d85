# Three servers on one machine, on the ports 2181 to 2183. See docs/operations/containers.md.
name: quorate

x-server: &server
  image: quorate:0.10.0-dev
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # Longer than quorate.drainTimeout, so that the server can hand over its leadership and clients.
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, zkServer.sh, status]
    interval: 5s
    timeout: 8s
    start_period: 60s

x-settings: &settings
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
  ZOO_4LW_COMMANDS_WHITELIST: srvr,mntr,ruok,conf
  # The first server generates the password of the user `admin`, on a volume that all three share.
  ZOO_ADMIN_PASSWORD_FILE: /conf/admin-password

services:
  zoo1:
    <<: *server
    hostname: zoo1
    environment: { <<: *settings, ZOO_MY_ID: 1 }
    ports: ['127.0.0.1:2181:2181', '127.0.0.1:8080:8080']
    volumes: ['data1:/data', 'datalog1:/datalog', 'conf:/conf']
  zoo2:
    <<: *server
    hostname: zoo2
    environment: { <<: *settings, ZOO_MY_ID: 2 }
    ports: ['127.0.0.1:2182:2181']
    volumes: ['data2:/data', 'datalog2:/datalog', 'conf:/conf']
  zoo3:
    <<: *server
    hostname: zoo3
    environment: { <<: *settings, ZOO_MY_ID: 3 }
    ports: ['127.0.0.1:2183:2181']
    volumes: ['data3:/data', 'datalog3:/datalog', 'conf:/conf']

volumes:
  conf:
  data1:
  data2:
  data3:
  datalog1:
  datalog2:
  datalog3:
