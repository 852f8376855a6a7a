name: shop
runtime: nodejs
description: An application that gets its bucket from the company's package
