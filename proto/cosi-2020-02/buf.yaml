version: v2
modules:
  - path: .
lint:
  use: [STANDARD]
  # The proposal defines these names. Changing them would change the wire format or the generated API.
  except:
    - ENUM_VALUE_PREFIX
    - ENUM_ZERO_VALUE_SUFFIX
    - FIELD_LOWER_SNAKE_CASE
    - ONEOF_LOWER_SNAKE_CASE
    - SERVICE_SUFFIX
breaking:
  use: [WIRE]
