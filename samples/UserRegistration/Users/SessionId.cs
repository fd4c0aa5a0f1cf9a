using System.Security.Cryptography;

namespace UserRegistration.Users;

/// <summary>Generates unpredictable session IDs of 128 random bits.</summary>
public static class SessionId
{
    private const int HexDigits = 32;

    public static string New() => RandomNumberGenerator.GetHexString(HexDigits, lowercase: true);
}
