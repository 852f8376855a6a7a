name: cosi-2020-07-owner
runtime: nodejs
description: A bucket that another namespace may bind to, using the COSI proposal of 2020-07-08
