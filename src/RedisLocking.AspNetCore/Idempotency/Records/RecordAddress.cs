using System.Security.Cryptography;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Names a record of the store, and has what the record says if it belongs to this request.</summary>
internal sealed class RecordAddress(RecordKey key, byte[] content)
{
    public LockName Name { get; } = new("idempotency:" + key.Place);

    /// <summary>The digest of the request's path, query and body.</summary>
    public byte[] Content => content;

    public AnswerToKeep ToKeep(KeptAnswer answer, FencingToken token, TimeSpan keepFor) => new(Name, token, content, key.Encrypt(answer.Write()), keepFor);

    /// <summary>Returns null if there is no record, or if it has no answer.</summary>
    /// <exception cref="InvalidDataException">The answer has another format, or was not encrypted with this key.</exception>
    public KeptAnswer? ReadAnswer(AnswerRecord? record)
    {
        try
        {
            return record?.Answer is { } stored ? KeptAnswer.Read(key.Decrypt(stored.Span)) : null;
        }
        catch (CryptographicException failure)
        {
            throw new InvalidDataException("The answer cannot be decrypted.", failure);
        }
    }
}
