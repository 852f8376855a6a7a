name: cosi-2020-07-guest
runtime: nodejs
description: Access to a bucket of another stack, using the COSI proposal of 2020-07-08
