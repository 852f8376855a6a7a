name: new-and-existing
runtime: nodejs
description: COSI claims for a new bucket and for an existing one
