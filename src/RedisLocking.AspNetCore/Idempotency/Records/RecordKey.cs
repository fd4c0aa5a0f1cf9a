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
    private const int RecordNameSize = 16;
    private const int SecretSize = 32;

    private readonly byte[] _keyMaterial;

    /// <param name="keyMaterial">The client's key combined with everything that scopes it. Different requests must produce different strings.</param>
    public RecordKey(string keyMaterial)
    {
        _keyMaterial = Encoding.UTF8.GetBytes(keyMaterial);

        // The label is part of the stored format, so it must not change.
        var nameBytes = HKDF.DeriveKey(HashAlgorithmName.SHA256, _keyMaterial, RecordNameSize, info: "place"u8.ToArray());
        RecordName = Convert.ToHexStringLower(nameBytes);
    }

    /// <summary>Gets the name of the record, which consists of 32 hexadecimal digits.</summary>
    public string RecordName { get; }

    // Derived on first use, because a record without a response doesn't need it.
    private byte[] Secret => field ??= HKDF.DeriveKey(HashAlgorithmName.SHA256, _keyMaterial, SecretSize, info: "secret"u8.ToArray());

    /// <summary>Creates a keyed hash for the request's content, which only a caller with the same key can compute.</summary>
    public IncrementalHash CreateDigest() => IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, Secret);

    /// <summary>Encrypts the data with AES-GCM. The result consists of the nonce, the tag, and the ciphertext.</summary>
    public byte[] Encrypt(ReadOnlySpan<byte> plaintext)
    {
        var encrypted = new byte[NonceSize + TagSize + plaintext.Length];
        var nonce = encrypted.AsSpan(0, NonceSize);
        var tag = encrypted.AsSpan(NonceSize, TagSize);
        var ciphertext = encrypted.AsSpan(NonceSize + TagSize);
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(Secret, TagSize);
        cipher.Encrypt(nonce, plaintext, ciphertext, tag);
        return encrypted;
    }

    /// <summary>Decrypts the result of <see cref="Encrypt"/>.</summary>
    /// <exception cref="CryptographicException">The data wasn't encrypted with this key.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> encrypted)
    {
        if (encrypted.Length < NonceSize + TagSize)
            throw new CryptographicException("The record is too short.");

        var nonce = encrypted[..NonceSize];
        var tag = encrypted.Slice(NonceSize, TagSize);
        var ciphertext = encrypted[(NonceSize + TagSize)..];
        var plaintext = new byte[ciphertext.Length];
        using var cipher = new AesGcm(Secret, TagSize);
        cipher.Decrypt(nonce, ciphertext, tag, plaintext);
        return plaintext;
    }
}
