using System.Security.Cryptography;

namespace UserRegistration.Users;

/// <summary>Generates unpredictable session IDs of 128 random bits.</summary>
public static class SessionId
{
    public static string New() => RandomNumberGenerator.GetHexString(32, lowercase: true);
}
