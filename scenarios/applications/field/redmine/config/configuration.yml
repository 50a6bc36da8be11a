# Sends Redmine's notifications to the mail server that the environment names.
production:
  email_delivery:
    delivery_method: :smtp
    smtp_settings:
      address: <%= ENV["SMTP_HOST"] %>
      port: <%= ENV["SMTP_PORT"] %>
      enable_starttls_auto: false
