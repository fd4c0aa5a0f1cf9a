using System.Security.Cryptography;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Identifies a record in the idempotency store, and contains the digest that the record has if it belongs to this request.</summary>
internal sealed class RecordAddress(RecordKey key, byte[] requestDigest)
{
    public LockName Name { get; } = new("idempotency:" + key.RecordName);

    /// <summary>Gets the digest of the request's path, query, and body.</summary>
    public byte[] RequestDigest => requestDigest;

    public AnswerToKeep CreateRecord(StoredResponse response, FencingToken token, TimeSpan keepFor)
    {
        var encryptedResponse = key.Encrypt(response.Serialize());
        return new AnswerToKeep(Name, token, requestDigest, encryptedResponse, keepFor);
    }

    /// <summary>Returns the stored response, or null if there's no record or the record has no response.</summary>
    /// <exception cref="InvalidDataException">The response has an unknown format, or wasn't encrypted with this key.</exception>
    public StoredResponse? ReadResponse(AnswerRecord? record)
    {
        if (record?.Answer is not { } encryptedResponse)
            return null;

        try
        {
            return StoredResponse.Deserialize(key.Decrypt(encryptedResponse.Span));
        }
        catch (CryptographicException failure)
        {
            throw new InvalidDataException("The stored response cannot be decrypted.", failure);
        }
    }
}
