using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Derives the name and the encryption key of a record from the client's idempotency key. The store never receives the client's key, so access to the
/// store isn't enough to read the responses.
/// </summary>
internal sealed class RecordKey
{
    private const int NonceSize = 12;
    private const int TagSize = 16;

    private readonly byte[] _whole;

    /// <param name="whole">The client's key combined with everything that scopes it. Different requests must produce different strings.</param>
    public RecordKey(string whole)
    {
        _whole = Encoding.UTF8.GetBytes(whole);
        Place = Convert.ToHexStringLower(HKDF.DeriveKey(HashAlgorithmName.SHA256, _whole, outputLength: 16, info: "place"u8.ToArray()));
    }

    /// <summary>Gets the name of the record, which consists of 32 hexadecimal digits.</summary>
    public string Place { get; }

    // Derived on first use, because a record without a response doesn't need it.
    private byte[] Secret => field ??= HKDF.DeriveKey(HashAlgorithmName.SHA256, _whole, outputLength: 32, info: "secret"u8.ToArray());

    /// <summary>Creates a keyed hash for the request's content, which only a caller with the same key can compute.</summary>
    public IncrementalHash CreateDigest() => IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, Secret);

    public byte[] Encrypt(ReadOnlySpan<byte> plain)
    {
        var sealedText = new byte[NonceSize + TagSize + plain.Length];
        var nonce = sealedText.AsSpan(0, NonceSize);
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(Secret, TagSize);
        cipher.Encrypt(nonce, plain, sealedText.AsSpan(NonceSize + TagSize), sealedText.AsSpan(NonceSize, TagSize));
        return sealedText;
    }

    /// <exception cref="CryptographicException">The data wasn't encrypted with this key.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> sealedText)
    {
        if (sealedText.Length < NonceSize + TagSize)
            throw new CryptographicException("The record is too short.");
        var plain = new byte[sealedText.Length - NonceSize - TagSize];
        using var cipher = new AesGcm(Secret, TagSize);
        cipher.Decrypt(sealedText[..NonceSize], sealedText[(NonceSize + TagSize)..], sealedText.Slice(NonceSize, TagSize), plain);
        return plain;
    }
}
