# Creates the project "shop", in which Ann reports issues through the REST API and Bob fixes them.
Setting.rest_api_enabled = "1"

project = Project.create!(name: "Shop", identifier: "shop")
ann, bob = %w[ann bob].map do |login|
  User.create!(login: login, firstname: login.capitalize, lastname: "Example",
               mail: "#{login}@example.org", password: "made-up-password")
end
Member.create!(project: project, user: ann, roles: [Role.find_by!(name: "Manager")])
Member.create!(project: project, user: bob, roles: [Role.find_by!(name: "Developer")])
project.update!(default_assigned_to: bob)

Token.create!(user: ann, action: "api").update_column(:value, "madeupkeyofann")
