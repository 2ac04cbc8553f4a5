apiVersion: v1
kind: Config
clusters: [{name: default, cluster: {server: "https://127.0.0.1:6443"}}]
users: [{name: default, user: {token: admin}}]
contexts: [{name: default, context: {cluster: default, user: default}}]
current-context: default
