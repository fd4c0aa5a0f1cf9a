using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Where an answer is stored, and with what it is encrypted. Both are derived from the client's key, which the store never
/// gets. A reader of the store therefore cannot read the answers.
/// </summary>
internal sealed class RecordKey
{
    private const int NonceSize = 12;
    private const int TagSize = 16;

    private readonly byte[] _whole;

    /// <param name="whole">The client's key, and everything else that it belongs to. Different requests must give different texts.</param>
    public RecordKey(string whole)
    {
        _whole = Encoding.UTF8.GetBytes(whole);
        Place = Convert.ToHexStringLower(HKDF.DeriveKey(HashAlgorithmName.SHA256, _whole, outputLength: 16, info: "place"u8.ToArray()));
    }

    /// <summary>The name of the record: 32 hexadecimal digits.</summary>
    public string Place { get; }

    // Derived late, because a record without an answer does not need it.
    private byte[] Secret => field ??= HKDF.DeriveKey(HashAlgorithmName.SHA256, _whole, outputLength: 32, info: "secret"u8.ToArray());

    /// <summary>A digest of the request's content, which only a caller with the same key can compute.</summary>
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

    /// <exception cref="CryptographicException">The text was not encrypted with this key.</exception>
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
