namespace UserRegistration;

/// <summary>The body of <c>POST /users</c>.</summary>
public sealed record RegistrationRequest(string? UserName);

/// <summary>The body of the 201 response.</summary>
public sealed record RegistrationResponse(Guid Id, string SessionId, string UserName, int Points);
