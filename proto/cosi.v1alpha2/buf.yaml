version: v2
modules:
  - path: .
lint:
  use: [STANDARD]
  # The specification defines these names. Changing them would change the wire format or the generated API.
  except:
    - ENUM_VALUE_PREFIX
    - ENUM_ZERO_VALUE_SUFFIX
    - SERVICE_SUFFIX
breaking:
  use: [WIRE]
