image: nginx
existingSecret: ""
