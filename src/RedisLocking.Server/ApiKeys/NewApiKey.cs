using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Represents a generated API key, which is shown once, and its hash for the configuration.</summary>
internal sealed record NewApiKey(string Key, string Hash)
{
    private const int KeySizeInBytes = 32;

    public static NewApiKey Create()
    {
        var key = "rlk_" + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(KeySizeInBytes));
        return new NewApiKey(key, "sha256:" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key))));
    }

    public string Describe() =>
        $"key:  {Key}\nhash: {Hash}\n\nGive the key to the client. It isn't shown again. Add the hash to Service:ApiKeys.";
}
