# The page of this example has another origin than the node.
http:
  origins: ["http://localhost:3000"]
